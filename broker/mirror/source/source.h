#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/async_connection.h"
#include "broker/mirror/source/settings_store.h"
#include "broker/protocol/error_code.h"

namespace millrace::mirror {

struct SourceTopic {
  struct Partition {
    BrokerId leader = kNoBroker;
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  Uuid id;
  protocol::ErrorCode error = protocol::ErrorCode::none;
  std::vector<Partition> partitions{};
};

// The metadata of the source.
struct SourceView {
  std::string cluster_id;
  std::map<BrokerId, io::Endpoint> brokers;
  std::map<std::string, SourceTopic, std::less<>> topics;
  std::vector<io::Endpoint> bootstrap{};  // the mirror's addresses when the source was asked

  // Null unless the source has the topic that was copied, and lets this cluster see it.
  const SourceTopic* find(const std::string& name, const Uuid& id) const;
  // Whether the source has said that it lacks that topic. The view must have asked for it by name.
  bool lacks(const std::string& name, const Uuid& id) const;
};

struct SourcePartition {
  std::string topic;
  PartitionIndex index;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

// The answer to a fetch of one partition. A quota of the source can leave it without records and offsets.
struct Fetched {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  Offset high_watermark = kNoOffset;
  Bytes records{};
  Duration throttle{};
};

enum class Bound : uint8_t { start, end, stable_end };

// Connections to the brokers of a source, for one task at a time. It checks the cluster ID of each new connection, and
// fails with cluster_mismatch if it is another. Errors have complete messages.
class Source {
 public:
  static constexpr BrokerId kAnyBroker = kNoBroker;

  explicit Source(const Context& context) : context_(context) {}

  // Closes all connections if it differs from the last one. With other addresses, it also forgets the brokers, which
  // would otherwise get the new login and keep naming themselves.
  void use(AccessPointer access);
  // A tenant's source can hold a response back until the tenant has lost its rights. Until the next use(), call()
  // therefore fails once that mirror has been paused or changed.
  void follow_rights_of(const std::string& mirror);
  Status check_rights();  // the same check, for a task that is about to write what it has read
  const SourceAccess& access() const { return *access_; }
  void set_brokers(std::map<BrokerId, io::Endpoint> brokers);  // view() does so, too

  // The connection is valid until the next call.
  Task<Result<kafka_client::AsyncConnection*>> connect(BrokerId broker);
  // `request` must outlive the task.
  template <class Request>
  Task<Result<typename Request::Response>> call(BrokerId broker, const Request& request,
                                                int16_t version_max = Request::kMaxVersion) {
    CO_TRY_ASSIGN(kafka_client::AsyncConnection* const connection, co_await connect(broker));
    CO_TRY(check_rights());
    Result<typename Request::Response> response = co_await connection->call(request, version_max);
    CO_TRY(check_rights());
    co_return response;
  }

  Task<Result<SourceView>> view(std::optional<std::vector<std::string>> topics);  // nothing: all
  Task<Result<bool>> has_level(int16_t level);  // it is Millrace, at this feature level or a higher one
  Task<Result<bool>> has_mirrors();
  Task<Result<Fetched>> fetch(BrokerId broker, SourcePartition partition, Offset from, int32_t bytes);
  // One for each partition; kNoOffset if the broker refuses that one.
  Task<Result<std::vector<Offset>>> offsets(BrokerId broker, const std::vector<SourcePartition>& partitions,
                                            Bound bound);
  // For all partitions of the topics, from their leaders; kNoOffset where that fails.
  Task<std::map<Uuid, std::vector<Offset>>> offsets(const SourceView& view,
                                                    const std::vector<const MirroredTopic*>& topics, Bound bound);

 private:
  Task<Result<std::unique_ptr<kafka_client::AsyncConnection>>> open(io::Endpoint address);

  const Context& context_;
  AccessPointer access_;
  std::map<BrokerId, io::Endpoint> brokers_;
  std::map<BrokerId, std::unique_ptr<kafka_client::AsyncConnection>> connections_;
  size_t next_address_ = 0;  // for kAnyBroker
  TimePoint used_at_{};
  std::string tenants_mirror_;
  bool was_paused_ = false;  // all the time since follow_rights_of()
};

inline protocol::ErrorCode code_of(int16_t error) { return static_cast<protocol::ErrorCode>(error); }
// Fails with permission_denied or io, and a message about `subject`.
Status check_code(int16_t error, const std::string& subject, const std::optional<std::string>& message = {});

}  // namespace millrace::mirror
