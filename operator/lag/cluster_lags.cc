#include "operator/lag/cluster_lags.h"

#include <algorithm>

#include "broker/http/client.h"
#include "operator/desired/names.h"

namespace millrace::lag {

namespace {

constexpr std::chrono::seconds kConnectTimeMax{1};
constexpr std::chrono::seconds kPageTimeMax{5};  // a broker measures for up to 3 s

}  // namespace

Scraper http_scraper() {
  return [](const std::string& address) -> Result<LagPage> {
    http::Client client({.connect_timeout = kConnectTimeMax, .request_timeout = kPageTimeMax});
    LagPage page;
    const Url url{.is_tls = false, .host = address, .port = desired::kHttpPort, .target = "/metrics"};
    const auto read = [&page](BytesView piece) { return page.read(as_text(piece)); };
    TRY_ASSIGN(const http::Response answer, client.send({.url = url, .receiver = read}));
    if (answer.status != 200) return Error{Errc::io, "/metrics answers with status " + std::to_string(answer.status)};
    return page;
  };
}

Result<double> ClusterLags::find(const LagQuery& query) {
  TRY_ASSIGN(const Reading reading, reading_of(query.cluster));
  const Result<Pages>& pages = reading.get();
  if (!pages) return pages.error();
  std::optional<double> found;
  std::string trouble;
  for (const auto& [pod, page] : *pages) {
    if (!page || !page->is_complete()) {
      trouble = "pod " + pod + ": " + (page ? "the broker cannot measure all partitions" : page.error().context);
      continue;
    }
    // Two brokers may report a group while its coordinator changes.
    found = std::max(found, page->lag(query.measure, query.group, query.topic));
  }
  if (found) return *found;
  if (!trouble.empty()) return Error{Errc::io, "the lag of group " + query.group + " is unknown: " + trouble};
  return Error{Errc::not_found, "no broker of " + query.cluster.to_string() +
                                    " reports a backlog or committed offsets of group " + query.group +
                                    (query.topic.empty() ? "" : " in topic " + query.topic)};
}

Result<ClusterLags::Reading> ClusterLags::reading_of(const kube::ObjectKey& cluster) {
  const TimePoint now = clock_.now();
  const MutexLock lock(mutex_);
  std::erase_if(readings_, [now](const auto& one) { return now - one.second.first >= kFreshFor; });
  if (!readings_.contains(cluster)) {
    if (readings_.size() == kClustersMax) return Error{Errc::overloaded, "too many clusters are being read"};
    // The first caller that waits does the work, outside of the lock.
    readings_[cluster] = {now, std::async(std::launch::deferred, [this, cluster] { return read(cluster); }).share()};
  }
  return readings_[cluster].second;
}

Result<ClusterLags::Pages> ClusterLags::read(const kube::ObjectKey& cluster) const {
  TRY_ASSIGN(const std::vector<kube::Object> pods,
             kube_.list("Pod", cluster.name_space, desired::selector(cluster.name)));
  if (pods.empty()) return Error{Errc::not_found, cluster.to_string() + " does not exist, or has no brokers"};
  if (pods.size() > kBrokersMax) return Error{Errc::overloaded, cluster.to_string() + " has too many pods"};
  std::vector<std::future<Result<LagPage>>> scrapes;
  for (const kube::Object& pod : pods) {
    scrapes.push_back(std::async(std::launch::async, [this, &pod]() -> Result<LagPage> {
      if (!pod.is_ready()) return Error{Errc::io, "the broker is not ready"};
      return scrape_(pod.text_at({"status", "podIP"}));
    }));
  }
  Pages pages;
  for (size_t i = 0; i < pods.size(); ++i) pages.emplace_back(pods[i].name(), scrapes[i].get());
  return pages;
}

}  // namespace millrace::lag
