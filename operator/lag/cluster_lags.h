#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/kube/client.h"
#include "operator/lag/lag_page.h"

namespace millrace::lag {

// Reads /metrics of the broker at this IP address. Several threads call it at once.
using Scraper = std::function<Result<LagPage>(const std::string& address)>;
// A Scraper that uses HTTP.
Scraper http_scraper();

struct LagQuery {
  kube::ObjectKey cluster;
  std::string group;
  std::string topic;   // "": all topics
  size_t measure = 0;  // an index of kMeasures
};

// Finds the lag of a consumer group in the metrics of a cluster's brokers. All queries about a cluster within kFreshFor
// share one reading of its brokers. Thread-safe.
class ClusterLags {
 public:
  static constexpr std::chrono::seconds kFreshFor{10};  // longer than a silent broker delays a reading
  static constexpr size_t kClustersMax = 256;           // with a fresh reading
  static constexpr size_t kBrokersMax = 100;            // of a cluster; each takes a thread while it is read

  // `kube` and `clock` must outlive this object.
  ClusterLags(kube::Client& kube, const Clock& clock, Scraper scrape)
      : kube_(kube), clock_(clock), scrape_(std::move(scrape)) {}

  // Returns an error rather than the lag of only some partitions, which would look like progress. Errors: not_found if
  // the cluster or the group's offsets do not exist; any other if the lag is unknown for now.
  Result<double> find(const LagQuery& query);

 private:
  using Pages = std::vector<std::pair<std::string, Result<LagPage>>>;  // with the names of their pods
  using Reading = std::shared_future<Result<Pages>>;

  Result<Reading> reading_of(const kube::ObjectKey& cluster);
  Result<Pages> read(const kube::ObjectKey& cluster) const;

  kube::Client& kube_;
  const Clock& clock_;
  const Scraper scrape_;
  Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, std::pair<TimePoint, Reading>> readings_ GUARDED_BY(mutex_);
};

}  // namespace millrace::lag
