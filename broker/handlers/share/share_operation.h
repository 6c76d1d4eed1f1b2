#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/handlers/rights.h"
#include "broker/queues/host/queue.h"
#include "broker/queues/host/queues.h"
#include "broker/server/purgatory.h"
#include "broker/server/request_context.h"

namespace millrace::server {

// What ShareFetch and ShareAcknowledge ask for. The latter fetches no records.
struct ShareRequest {
  std::string group;
  std::string member;
  int32_t epoch = 0;
  bool renews = false;
  std::map<queues::TopicIdPartition, std::vector<queues::Acknowledgement>> acknowledgements{};
  std::vector<queues::TopicIdPartition> named{};  // to add to the session
  std::vector<queues::TopicIdPartition> forgotten{};
  queues::FetchBudget budget{};
  int64_t bytes_min = 0;
  std::chrono::milliseconds wait_max{0};
};

struct SharePartitionOutcome {
  queues::ShareError acknowledge_error{};
  queues::ShareError fetch_error{};
  queues::Acquired acquired{};
};

struct ShareOutcome {
  queues::ShareError error{};
  std::chrono::milliseconds lock_duration{0};
  std::map<queues::TopicIdPartition, SharePartitionOutcome> partitions{};
};

// Serves one request of a share consumer, on the loop of its connection: advances the session, applies the
// acknowledgements, waits for records, and answers once all of that is committed.
class ShareOperation : public std::enable_shared_from_this<ShareOperation> {
 public:
  ShareOperation(Services& services, RequestContext context, ShareRequest request)
      : services_(services), context_(std::move(context)), request_(std::move(request)) {}
  virtual ~ShareOperation() = default;

  void start(queues::ShareError malformed);  // `malformed`: what is wrong with the fields that only one API has

 protected:
  virtual bool is_connection_open() const = 0;
  virtual void send(ShareOutcome& outcome) = 0;  // called once
  const std::string& group() const { return request_.group; }

  Services& services_;
  const RequestContext context_;

 private:
  // A partition to fetch, and the versions that the last attempt has seen.
  struct Source {
    queues::TopicIdPartition id;
    std::shared_ptr<queues::Queue> queue;
    std::shared_ptr<replication::Partition> partition;
    bool is_reopened = false;
    uint64_t queue_version = 0;
    uint64_t log_version = 0;
  };
  // A part of the answer that waits for a write.
  struct Pending {
    SharePartitionOutcome* outcome = nullptr;
    std::shared_ptr<queues::Queue> queue;
    queues::WriteNumber write = 0;
    bool is_acknowledgement = false;
  };

  queues::ShareError check(const Access& access) const;
  void refuse(queues::ShareError error);
  void acknowledge(const Access& access);
  void open_sources(const Access& access, const std::vector<queues::TopicIdPartition>& ids);
  bool is_wanted() const { return !session_->has_ended && is_connection_open(); }
  void shorten_wait_for(queues::ShareError error);
  void refresh_config();
  void fetch();
  std::optional<TimePoint> acquire();
  bool reopen(Source& source);
  bool lacks_bytes() const;
  void await_records(TimePoint until);
  void await_writes(bool is_slow);
  void pause_locks();
  void answer();

  ShareRequest request_;
  queues::SessionPointer session_;
  queues::Queues::ConfigPointer config_;
  bool has_partitions_ = false;  // to fetch, including those that could not be opened
  std::vector<Source> sources_;
  std::vector<Pending> pending_;
  std::vector<std::shared_ptr<queues::Queue>> paused_;  // where the member's locks stand still until the answer
  TimePoint deadline_;
  ShareOutcome outcome_;
};

}  // namespace millrace::server
