#include "broker/groups/host/group_host.h"

#include <algorithm>
#include <utility>

#include "broker/base/logger.h"
#include "broker/groups/host/group_view.h"
#include "broker/metadata/image/recovery.h"

namespace millrace::coordinator {
namespace {

const Logger kGroupHostLog("app");
// The offsets of a topic in the trash have a name that no topic can have, and an ID that hides them from clients.
std::string name_in_trash(const Uuid& topic) { return "trash/" + topic.to_string(); }

DeletedTopics with_heirs(DeletedTopics topics, const metadata::ClusterImage& image) {
  for (DeletedTopic& topic : topics) {
    const metadata::TrashedTopic* const trashed = find_trashed(image, topic.id);
    if (trashed == nullptr) continue;
    topic.heir_id = trashed->successor.is_zero() ? topic.id : trashed->successor;
    topic.moved_at = std::max(trashed->deleted_ms, trashed->undeleted_ms);
    if (const metadata::TopicImage* const live = image.find_topic(topic.heir_id)) topic.heir_name = live->name;
    if (find_trashed(image, topic.heir_id) != nullptr) topic.heir_name = name_in_trash(topic.heir_id);
  }
  std::erase_if(topics,
                [](const DeletedTopic& topic) { return topic.heir_name == topic.name && topic.heir_id == topic.id; });
  // Offsets leave a name before others take it.
  std::stable_partition(topics.begin(), topics.end(),
                        [&](const DeletedTopic& topic) { return image.find_topic(topic.heir_id) == nullptr; });
  return topics;
}

DeletedTopics deleted_between(const metadata::ClusterImage& before, const metadata::ClusterImage& now) {
  DeletedTopics deleted;
  for (const metadata::TopicChange& change : metadata::TopicChanges::between(before, now)) {
    const bool is_gone = change.before != nullptr && (change.now == nullptr || change.now->id != change.before->id);
    if (is_gone) deleted.push_back({change.before->name, change.before->id});
  }
  metadata::Trash::compare(recovery_of(before).trash, recovery_of(now).trash,
                           [&](const metadata::TrashedPointer* was, const metadata::TrashedPointer* /*is*/) {
                             if (was != nullptr) deleted.push_back({name_in_trash((*was)->id), (*was)->id});
                           });
  return with_heirs(std::move(deleted), now);
}

struct LoadedGroups final : machine::HostedCoordinator::State {
  explicit LoadedGroups(const GroupConfig& config) : groups(config) {}
  void apply(Offset offset, const machine::Record& record) override { groups.apply(offset, record); }
  Groups groups;
};

}  // namespace

class GroupHost::Hosted final : public machine::HostedCoordinator {
 public:
  Hosted(const GroupHostOptions& options, machine::Timers& timers, machine::PartitionHost::OnFailed on_failed)
      : images_(options.images),
        broker_(options.broker),
        coordinator_({.clock = options.clock,
                      .timers = &timers,
                      .metrics = options.metrics,
                      .config = options.config,
                      .new_uuid = options.new_uuid,
                      .on_failed = std::move(on_failed),
                      .cluster = [this] { return view(); }}) {}

  GroupCoordinator& coordinator() { return coordinator_; }

  // Returns the topics that were deleted since the last image.
  DeletedTopics take_image(const metadata::ImagePointer& image) {
    MutexLock lock(mutex_);
    DeletedTopics deleted = deleted_between(*view_->image(), *image);
    view_ = std::make_shared<const GroupView>(*view_, image, broker_);
    return deleted;
  }

  void begin_load(PartitionIndex partition) override { coordinator_.begin_load(partition); }
  void let_wait(PartitionIndex partition, bool waits) override { coordinator_.let_wait(partition, waits); }
  std::unique_ptr<State> new_state() override { return std::make_unique<LoadedGroups>(coordinator_.config()); }
  void unload(PartitionIndex partition) override { coordinator_.unload(partition); }
  void stop() override { coordinator_.stop(); }

  void finish_load(Loaded loaded) override {
    Groups& groups = static_cast<LoadedGroups&>(*loaded.state).groups;
    if (const size_t unreadable = groups.unreadable_records(); unreadable > 0) {
      kGroupHostLog.warn("skipped unknown records in __consumer_offsets",
                         {{"partition", loaded.partition}, {"records", unreadable}});
    }
    // This image is at least as new as every image with which a leader accepted these offsets. So a topic that is
    // missing in it was deleted.
    const metadata::ImagePointer known = images_ != nullptr ? images_->load() : image();
    DeletedTopics gone = groups.find_gone([&](const std::string& name, const Uuid& id) {
      return id.is_zero() ? known->find_topic(name) != nullptr : known->find_topic(id) != nullptr;
    });
    coordinator_.finish_load(loaded.partition, std::move(groups), loaded.next, std::move(loaded.log),
                             with_heirs(std::move(gone), *known));
    // GroupHost::apply() reports deleted topics only to loaded partitions. Catches up on those deleted during the load.
    const metadata::ImagePointer newest = image();
    if (newest->applied <= known->applied) return;
    if (DeletedTopics missed = deleted_between(*known, *newest); !missed.empty()) {
      coordinator_.forget(std::move(missed));
    }
  }

 private:
  std::shared_ptr<const GroupView> view() {
    MutexLock lock(mutex_);
    return view_;
  }
  metadata::ImagePointer image() { return view()->image(); }

  const metadata::ImageStore* const images_;
  const metadata::BrokerConfigView* const broker_;
  Mutex mutex_;
  std::shared_ptr<const GroupView> view_ GUARDED_BY(mutex_) = std::make_shared<GroupView>();  // of the last image
  GroupCoordinator coordinator_;
};

GroupHost::GroupHost(GroupHostOptions options)
    : host_({.topic = metadata::kOffsetsTopic,
             .clock = options.clock,
             .partitions = options.partitions,
             .loop = options.loop,
             .self = options.self,
             .knows_leaders = options.knows_leaders},
            [this, &options](machine::Timers& timers, machine::PartitionHost::OnFailed on_failed) {
              auto groups = std::make_shared<Hosted>(options, timers, std::move(on_failed));
              groups_ = groups.get();
              return groups;
            }) {}

GroupCoordinator& GroupHost::coordinator() { return groups_->coordinator(); }

void GroupHost::apply(const metadata::ImagePointer& image) {
  DeletedTopics deleted = groups_->take_image(image);
  const std::optional<int32_t> partitions = host_.apply(*image);
  if (!partitions) return;
  groups_->coordinator().set_partitions(*partitions);
  if (!deleted.empty()) groups_->coordinator().forget(std::move(deleted));
}

}  // namespace millrace::coordinator
