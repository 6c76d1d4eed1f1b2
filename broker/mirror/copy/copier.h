#pragma once

#include <list>
#include <map>

#include "broker/mirror/copy/fetcher.h"

namespace millrace::mirror {

// Copies the partitions of one mirror that this broker leads. It finds their leaders at the source, and gives each
// partition to a Fetcher.
class Copier {
 public:
  Copier(const Context& context, SettingsStore& settings, std::string mirror);

  void apply(const metadata::ClusterImage& image);                         // call it after changes, and at intervals
  void set_share(int64_t bytes_per_second) { share_ = bytes_per_second; }  // see SurveyRequest

  void report(const PartitionId& id, PartitionReport& into);
  GapReports gaps() const;
  Throughput throughput() const { return throughput_; }
  uint64_t bytes() const { return pace_.bytes; }

 private:
  Task<Done> run();
  Task<Done> check_all_keys();
  Task<Status> locate(const std::vector<std::shared_ptr<PartitionCopy>>& due);
  Fetcher& fetcher_for(const SourceView& view, BrokerId leader, bool has_no_gaps);
  void measure();

  const Context& context_;
  SettingsStore& settings_;
  const std::string mirror_;
  std::map<PartitionId, std::shared_ptr<PartitionCopy>> copies_;
  std::map<PartitionId, LeaderEpoch> epochs_;  // of this cluster, at the last apply()
  bool is_paused_ = false;
  size_t brokers_ = 1;  // that lead partitions of the mirror
  int64_t share_ = 0;
  Pace pace_;
  Throughput throughput_;
  std::pair<TimePoint, uint64_t> measured_;
  AccessPointer access_;
  Source source_;
  std::list<Fetcher> fetchers_;
  io::TaskSet key_checks_;
  io::TaskSet running_;
};

}  // namespace millrace::mirror
