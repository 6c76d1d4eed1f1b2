#include "tests/sim/mirror/switches.h"

#include <algorithm>

#include "broker/protocol/messages/create_topics.h"

namespace millrace::sim {
namespace {

using Stage = metadata::MirroredTopic::Stage;
using Message = metadata::MirroredTopic::Message;

constexpr const char* kGroup = "tellers";

std::string step_of(const metadata::MirroredTopic* entry) {
  if (entry == nullptr) return "";
  return "stage " + std::to_string(static_cast<int>(entry->stage)) + " with message " +
         std::to_string(static_cast<int>(entry->message)) + (entry->ends.empty() ? "" : ", and knows its ends");
}

}  // namespace

Switches::Switches(Site& first, Site& second, SiteFaults& faults)
    : world_(first.world()), faults_(faults), sides_{Side(first), Side(second)}, client_(first.new_client("admin")) {}

void Switches::start() { running_.emplace(run()); }

void Switches::images_changed() {
  for (Side& side : sides_) {
    permissions_.image_changed(side.site);
    const metadata::MirroredTopic* const entry = side.site.entry(kSwitchedTopic);
    const bool was_copy = side.step.starts_with("stage 0");
    side.is_writable = side.site.is_writable(kSwitchedTopic);
    if (std::exchange(side.step, step_of(entry)) == side.step) continue;
    world_.trace.line(side.site.name() + " has " + kSwitchedTopic + " in " + side.step);
    if (was_copy && side.is_writable) side.writers.begin_term();
    const bool is_cue = kind_ == Kind::abandoned && entry != nullptr && entry->stage == Stage::read_only;
    if (is_cue || world_.random.chance(4)) disturb(side);
  }
  if (sides_[0].is_writable && sides_[1].is_writable && kind_ != Kind::forced)
    world_.trace.violation("only a forced switch leaves both clusters writable", client_.describe());
}

void Switches::disturb(Side& side) {
  if (crashes_left_ == 0) return;
  --crashes_left_;
  Site& site = kind_ == Kind::abandoned ? sides_[&side == sides_.data() ? 1 : 0].site
                                        : sides_[world_.random.below(sides_.size())].site;
  world_.later(some_ms(world_, 0, world_.random.chance(2) ? 5 : 100), [this, &site] {
    const auto partition = static_cast<int32_t>(world_.random.below(kSwitchedPartitions));
    const bool hits_controller = kind_ == Kind::abandoned || world_.random.chance(2);
    SimNode* const node = hits_controller ? site.controller() : &site.leader_of({kSwitchedTopic, partition});
    if (node == nullptr) return;
    world_.trace.count("mirror: crashes at the steps of switches");
    faults_.kill(*node);
  });
}

Switches::Work Switches::run() {
  co_await create();
  sides_[0].writers.start(sides_[1].writers);
  sides_[1].writers.start(sides_[0].writers);
  for (Side& side : sides_) registrations_.start(side.site);
  std::vector<Kind> kinds{Kind::planned, Kind::planned, Kind::forced, Kind::forced};
  kinds.push_back(world_.random.chance(4) ? Kind::abandoned : Kind::forced);
  co_await settle();
  while (!kinds.empty()) {
    std::swap(kinds[world_.random.below(kinds.size())], kinds.back());
    co_await switch_over(kinds.back());
    kinds.pop_back();
  }
  client_.begin("stops the producers");
  registrations_.stop();
  for (Side& side : sides_) side.writers.stop();
  while (!sides_[0].writers.have_stopped() || !sides_[1].writers.have_stopped()) co_await client_.pause();
  co_return {};
}

Switches::Work Switches::create() {
  constexpr int16_t kCreateVersion = 5;
  Site &source = sides_[0].site, &target = sides_[1].site;
  client_.begin("creates the topic");
  protocol::CreateTopicsRequest topics;
  topics.timeout_ms = static_cast<int32_t>(kTimeout.count());
  topics.topics.push_back({.name = kSwitchedTopic, .num_partitions = kSwitchedPartitions, .replication_factor = 3});
  topics.topics[0].configs.push_back({.name = "segment.ms", .value = "1500"});
  while (source.image().find_topic(kSwitchedTopic) == nullptr) {
    (void)co_await client_.call(source.any_node().id(), kCreateVersion, topics);
    co_await client_.pause();
  }
  co_await registrations_.register_first(source, client_);
  copies_acls_ = !world_.random.chance(4);
  if (copies_acls_) co_await permissions_.create_wildcard(source);
  // A mirror that begins late finds gaps, and log starts above zero.
  if (world_.random.chance(2)) co_await client_.pause(some_ms(world_, 2000, 8000));
  Work creating = create_mirror(source, target, ".*");
  co_await creating;
  if (!copies_acls_) co_return {};  // The first switch then creates the other mirror.
  Work reversing = create_mirror(target, source, std::string(kSwitchedTopic) + "," + kSchemasTopic);
  co_await reversing;
  co_return {};
}

Switches::Work Switches::create_mirror(Site& source, Site& target, std::string topics) {
  client_.begin("creates the mirror of " + target.name());
  std::string addresses;
  for (const SimNode* const node : source.nodes())
    addresses += (addresses.empty() ? "broker:" : ",broker:") + std::to_string(port_of(node->id(), kClientPort));
  namespace keys = protocol::mirror_property;
  protocol::ManageMirrorsRequest request;
  request.properties.push_back({std::string(keys::kSource), addresses});
  request.properties.push_back({std::string(keys::kTopics), std::move(topics)});
  if (copies_acls_) request.properties.push_back({std::string(keys::kCopiesAcls), "true"});
  request.properties.push_back({std::string(keys::kGroups), ".*"});
  while (find_mirror(target.image(), kMirrorName) == nullptr) {
    auto creating = target.manage(protocol::MirrorAction::put, request);
    const auto response = co_await creating;
    client_.note_obstacle(refusal_in(response));
    co_await client_.pause();
  }
  co_return {};
}

bool Switches::is_steady() {
  const auto is_copied = [this](const char* topic) {
    const metadata::MirroredTopic* const leading = primary().site.entry(topic);
    const metadata::MirroredTopic* const following = standby().site.entry(topic);
    return primary().site.is_writable(topic) && (leading == nullptr || leading->message == Message::none) &&
           following != nullptr && following->stage == Stage::copying && following->message == Message::none;
  };
  return is_copied(kSwitchedTopic) && is_copied(kSchemasTopic);
}

// Waits until one cluster accepts records, and the other one copies them.
Switches::Work Switches::settle() {
  client_.begin("waits for a primary and a standby");
  for (int32_t p = 0; p < kSwitchedPartitions;) {
    co_await client_.pause();
    client_.note_obstacle("first: " + sides_[0].step + "; second: " + sides_[1].step);
    if (!is_steady()) continue;
    const int64_t before = primary().writers.acknowledged_end(p);
    int64_t written = before;
    bool is_copied = false;
    client_.note_obstacle("no new record of partition " + std::to_string(p) + " reaches the standby");
    while (is_steady() && !is_copied) {
      co_await client_.pause();
      if (written == before) written = primary().writers.acknowledged_end(p);
      const Place place{kSwitchedTopic, p};
      const auto replica = standby().site.leader_of(place).find(place.first, p);
      const auto at = replica != nullptr ? replica->offsets() : Errc::not_leader;
      is_copied = written != before && at && at->high_watermark.value() >= written;
    }
    if (is_copied) ++p;
  }
  co_return {};
}

Switches::Work Switches::switch_over(Kind kind) {
  static constexpr const char* kNames[] = {"planned", "forced", "abandoned"};
  const std::string name = kNames[static_cast<size_t>(kind)];
  progressed_ = world_.clock.now();
  Side &from = primary(), &to = standby();
  co_await client_.pause(some_ms(world_, 0, 1000));
  const GroupPlace place{kGroup, {kSwitchedTopic, 0}};
  const int64_t committed = from.writers.acknowledged_end(0);
  const bool has_groups = std::all_of(sides_.begin(), sides_.end(), [](const Side& side) {
    return side.site.image().find_topic(metadata::kOffsetsTopic) != nullptr;
  });
  if (has_groups) {
    client_.begin("waits for a commit");
    co_await from.consumer.commit(place, committed);
  }

  if (copies_acls_) co_await permissions_.grant(from.site, to.site);

  client_.begin("promotes " + to.site.name() + " in a " + name + " switch");
  kind_ = kind;
  crashes_left_ = static_cast<int>(world_.random.below(3)) + (kind == Kind::abandoned ? 1 : 0);
  if (kind == Kind::forced) {
    from.writers.note_force();
    registrations_.note_force(true);
  }
  if (kind == Kind::forced && !world_.random.chance(3)) {
    auto separating = client_.between_steps([this] { faults_.separate(some_ms(world_, 500, 6000)); });
    co_await separating;
    co_await client_.pause(some_ms(world_, 0, 500));
  }
  protocol::ManageMirrorsRequest request;
  request.topic_names = {kSwitchedTopic, kSchemasTopic};
  request.force = kind == Kind::forced;
  request.waits = kind == Kind::planned;
  for (std::string refusal = "?"; !refusal.empty();) {
    auto promoting = to.site.manage(protocol::MirrorAction::promote, request);
    const auto response = co_await promoting;
    refusal = refusal_in(response);
    world_.trace.line("the promotion " + (refusal.empty() ? "succeeds" : "fails: " + refusal));
    client_.note_obstacle(refusal);
    if (kind == Kind::abandoned) break;
    if (refusal.empty() && !to.is_writable) world_.trace.violation("a promoted topic is writable", to.step);
    co_await client_.pause(std::chrono::milliseconds(200));
  }
  if (has_groups && kind == Kind::planned) {
    client_.begin("expects offset " + std::to_string(committed) + " of the group at the new primary");
    co_await to.consumer.expect_offset(place, committed);
  }
  if (kind == Kind::planned) co_await registrations_.expect_all(to.site, client_);
  if (kind == Kind::abandoned) co_await settle();
  if (copies_acls_) co_await permissions_.revoke(kind == Kind::abandoned ? primary().site : to.site);
  co_await settle();
  if (kind == Kind::forced) registrations_.note_force(false);
  if (copies_acls_) co_await permissions_.see_revoked(standby().site);
  crashes_left_ = 0;
  kind_ = Kind::planned;
  world_.trace.count("mirror: " + name + " switches");
  co_return {};
}

void Switches::compare() {
  for (int32_t p = 0; p < kSwitchedPartitions; ++p) {
    const auto read = [p](Site& site, const std::string& topic) {
      ReplicaLog log;
      if (const auto replica = site.leader_of({topic, p}).find(topic, p)) log.read(*replica);
      return log;
    };
    const ReplicaLog log = read(sides_[1].site, kSwitchedTopic);  // It equals the other one, and is never tiered.
    for (Side& side : sides_) {
      std::vector<ReplicaLog> saved;
      for (const auto& [name, topic] : side.site.image().topics()) {
        if (!name.starts_with(std::string(kSwitchedTopic) + ".diverged.")) continue;
        saved.push_back(
            read(sides_[1].site.image().find_topic(topic->id) != nullptr ? sides_[1].site : side.site, name));
      }
      side.writers.expect_records(p, log, saved);
    }
  }
}

}  // namespace millrace::sim
