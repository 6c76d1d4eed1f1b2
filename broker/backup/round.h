#pragma once

#include <set>

#include "broker/backup/context.h"

namespace millrace::backup {

// One attempt of the controller's broker to derive a restore point from the previous one. A partition whose leader
// fails keeps its previous records, and makes the point inconsistent. Call prepare(), cut(), confirm() and upload() in
// this order. Each step waits until all leaders have answered or timed out.
class Round {
 public:
  // `point` has the partitions and packs of the previous point, and the time of the new one. It must outlive the round.
  Round(const Context& context, metadata::ImagePointer image, Point& point)
      : context_(context), image_(std::move(image)), point_(point) {}

  // Lets the leaders open the files with their new records. Returns whether any partition has changed. The round may
  // be abandoned afterwards.
  Task<bool> prepare(const std::string& probe_key);
  Timestamp median_time() const;  // of the clocks of the controller and the brokers during prepare()
  // Notes the ends of all partitions while commit markers are held back, and releases those again. If the point is
  // inconsistent already, the ends stay those of prepare(), except for that of `_schemas`.
  Task<Done> cut();
  // `now` must include a change that was committed after cut(). It proves that no deposed leader has taken part.
  void confirm(const metadata::ClusterImage& now);
  // Waits until each leader has finished or failed. The bucket then has all objects that the point names.
  Task<Done> upload();

 private:
  // Adds the partitions to the requests of their leaders, and moves their previous entries to `kept`.
  void assign(const metadata::TopicImage& topic, PartitionBackups& kept);
  // Takes one step on all brokers, and drops those that fail. Returns whether any has work.
  Task<bool> take(Step step);
  Task<Done> cut_schemas();
  void note(const std::string& inconsistency);

  const Context& context_;
  const metadata::ImagePointer image_;
  Point& point_;
  const uint64_t id_ = context_.random->next();
  std::multiset<Timestamp> clocks_{context_.clock->earliest_ms()};
  std::map<BrokerId, RoundRequest> brokers_;  // that still take part
  std::set<Step> taken_;
  bool is_confirmed_ = false;
};

}  // namespace millrace::backup
