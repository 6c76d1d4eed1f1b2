#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/server/request_context.h"
#include "broker/zones/zone_metrics.h"

namespace millrace::zones {

class ZoneMap;

// Counts what one connection reads of one topic, or for one share group, unless it stays within the zone.
struct Reader {
  static constexpr size_t kNameBytesMax = 256;  // longer client IDs and groups are cut
  std::string host;
  std::string client_id;
  std::string topic;        // empty for a share group
  std::string share_group;  // only ShareFetch names its group
  ByLocality<Counter> bytes;
  std::atomic<bool> is_closed{false};  // `bytes` is final
};

// Counts the record bytes of clients by locality. A client's address decides its zone, or else the rack that it names.
// The connection keeps the result, so that only its first requests take a lock. Counts nothing while this broker has
// no rack. Thread-safe; the functions with a `context` run on the loop of its connection.
class ClientMeter {
 public:
  static constexpr size_t kReadersMax = 50'000;  // further ones share a reader without names

  void set_map(std::shared_ptr<const ZoneMap> map);

  void count_produced(const server::RequestContext& context, size_t bytes);
  void note_rack(const server::RequestContext& context, std::string_view rack);  // of a Fetch request
  void count_fetched(const server::RequestContext& context, const std::string& topic, size_t bytes);
  void count_shared(const server::RequestContext& context, const std::string& group, size_t bytes);

  const ByLocality<Counter>& produced() const { return produced_; }
  const ByLocality<Counter>& consumed() const { return consumed_; }
  // Hands over the readers that are new since the last call. `kept`: how many of the earlier ones the caller still has.
  std::vector<std::shared_ptr<const Reader>> take_readers(size_t kept);

 private:
  ClientZone* client_of(const server::RequestContext& context);
  void count_consumed(const server::RequestContext& context, const std::string& name, bool is_group, size_t bytes);

  std::atomic<uint64_t> version_{0};  // of map_; 0: this broker has no rack
  std::atomic<size_t> readers_{0};
  const std::shared_ptr<Reader> others_ = std::make_shared<Reader>();
  Mutex mutex_;  // a leaf lock
  uint64_t maps_ GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const ZoneMap> map_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<const Reader>> new_readers_ GUARDED_BY(mutex_){others_};
  ByLocality<Counter> produced_;
  ByLocality<Counter> consumed_;
};

}  // namespace millrace::zones
