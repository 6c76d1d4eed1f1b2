#include "tests/sim/backup/restored_cluster.h"

#include "tests/sim/broker_configs.h"
#include "tests/sim/cluster.h"

namespace millrace::sim {

RestoredCluster::RestoredCluster(Cluster& original, PointChecks& points)
    : original_(original),
      points_(points),
      client_(original.world(), "heir", [this]() -> const metadata::ClusterImage& { return *image_; }) {
  World& world = original.world();
  const std::vector<BrokerId> voters{BrokerId{11}, BrokerId{12}, BrokerId{13}};
  ConfigValues values = broker_config();
  values[std::string(metadata::kRestoreFrom.name)] = original.image().cluster_id;
  SimNode::Events events;
  events.on_image = [this](BrokerId /*broker*/, const metadata::ImagePointer& image) {
    if (image->applied > image_->applied) image_ = image;
  };
  events.on_gone = [this](BrokerId broker, bool silently) { client_.lose(broker, silently); };
  for (const BrokerId id : voters) {
    nodes_.push_back(std::make_unique<SimNode>(world, id, voters, values, world.random.next(), events));
    nodes_.back()->configure("restored-in-simulation", voters, values);
    nodes_.back()->start();
  }
  disturb(world.random.below(4));
  world.timers->post([this] { running_.emplace(run()); });
}

// Only the last fault may be a power loss, because several could lose records that are not flushed.
void RestoredCluster::disturb(uint64_t times) {
  if (times == 0) return;
  World& world = original_.world();
  world.later(original_.within(100, 2500), [this, &world, times] {
    if (running_->await_ready()) return;
    SimNode& node = *nodes_[world.random.below(nodes_.size())];
    if (times == 1 && world.random.chance(2)) {
      node.lose_power();
    } else {
      node.crash("killed");
    }
    world.later(original_.within(50, 2000), [&node] { node.start(); });
    disturb(times - 1);
  });
}

PatientClient::Work RestoredCluster::reach(metadata::Restore::Stage stage) {
  client_.begin("waits for stage " + std::to_string(static_cast<int>(stage)) + " of the restore");
  while (true) {
    if (const metadata::Restore* const restore = find_cluster_restore(*image_)) {
      if (restore->stage >= stage) co_return {};
      client_.note_obstacle(restore->problem);
    }
    co_await client_.pause(std::chrono::milliseconds(10));
  }
}

void RestoredCluster::read_point() {
  expected_ = points_.read(find_cluster_restore(*image_)->point, [](const std::string& /*topic*/) { return true; });
  for (const SimTopic& topic : original_.topics()) {
    for (int32_t p = 0; p < topic.partitions && topic.retention_bytes >= 0; ++p)
      expected_.partitions.erase({topic.name, p});
  }
  // An offset of a name that is used repeatedly may belong to an earlier topic.
  std::erase_if(expected_.offsets, [this](const auto& each) {
    const Place& place = each.first.second;
    return !expected_.partitions.contains(place) || place.first.starts_with("passing-");
  });
}

PatientClient::Work RestoredCluster::run() {
  co_await reach(metadata::Restore::Stage::creating);
  auto reading = client_.between_steps([this] { read_point(); });
  co_await reading;
  co_await reach(metadata::Restore::Stage::downloading);
  for (const auto& each : expected_.offsets) {
    const int64_t offset = std::min(each.second, expected_.partitions.at(each.first.second).end);
    co_await client_.expect_offset(each.first, offset);
  }
  for (auto& each : expected_.partitions) {
    if (each.first.first == "_schemas") continue;  // Only the registry appends to it.
    co_await client_.append(each.first, each.second);
    co_await client_.expect_records(each.first, each.second);
  }
  co_await reach(metadata::Restore::Stage::holding);
  client_.begin("waits for a restore point of the new cluster");
  while (recovery_of(*image_).backup.last_consistent == 0) co_await client_.pause();
  original_.world().trace.count("backup: clusters restored");
  original_.world().later({}, [this] {
    for (const auto& node : nodes_) node->crash("no longer needed");
  });
  co_return {};
}

}  // namespace millrace::sim
