#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/base/uuid.h"
#include "broker/telemetry/series.h"

namespace millrace::telemetry {

// A client instance and its user. With the user in the key, nobody can replace the metrics of another user's client.
using ClientKey = std::pair<Uuid, std::string>;

// The values of one push. `user` and `client_id` are results of label_value().
struct ClientReport {
  Uuid instance{};
  std::string user{};
  std::string client_id{};
  int32_t demand_id = 0;
  TimePoint expires_at{};
  std::map<Series, double> values{};
};
using ReportPointer = std::shared_ptr<const ClientReport>;

// Keeps the latest report of each client, within the limits on series. At a limit, the series that are already exported
// take precedence over new ones, so that they have no gaps. Thread-safe.
class ReportStore {
 public:
  static constexpr size_t kSeriesOfClientMax = 1000;
  // The weight of a series is the size of its name and labels in this unit, rounded up. The limits apply to the sum of
  // the weights, so they also bound the memory and the size of /metrics.
  static constexpr size_t kSeriesBytes = 512;

  // `dropped` counts the values that exceed a limit, and must outlive the store.
  explicit ReportStore(Counter& dropped) : dropped_(dropped) {}

  void put(ClientReport report, size_t series_max);
  // Returns the reports, none of which is empty. If the limit has been lowered, it first drops the excess.
  std::vector<ReportPointer> all(size_t series_max);
  // Removes the client's report if it was pushed for another demand.
  void remove_outdated(const ClientKey& client, int32_t demand_id);
  void remove_expired(TimePoint now);

 private:
  struct Entry {
    ReportPointer report;
    size_t weight = 0;
  };
  using Entries = std::map<ClientKey, Entry>;

  ReportPointer find(const ClientKey& client);
  // Drops values until the report weighs at most `room`, first those that `former` lacks. Returns the weight.
  size_t shrink(ClientReport& report, size_t room, const ClientReport* former);
  void replace(ClientReport report, size_t series_max) REQUIRES(mutex_);
  Entries::iterator remove(Entries::iterator entry) REQUIRES(mutex_);

  Counter& dropped_;
  Mutex mutex_;  // A thread may hold the mutex of ClientTelemetry when it takes this one.
  Entries entries_ GUARDED_BY(mutex_);
  size_t weight_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::telemetry
