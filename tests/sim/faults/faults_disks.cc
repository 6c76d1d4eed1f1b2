// Faults of disks and files.
#include <algorithm>

#include "tests/sim/cluster.h"
#include "tests/sim/faults/faults.h"

namespace millrace::sim {

using std::chrono::microseconds;

namespace {

constexpr const char* kRefusedTopic = "refused";

std::string logs_of(const std::string& topic) { return std::string(kDataDirectory) + "/" + topic + "-"; }

}  // namespace

void Faults::slow_disk(SimNode& node) {
  World& world = cluster_.world();
  world.trace.count("slow disks");
  const microseconds per_write(world.random.below(2000) + 1);
  node.slow_down(per_write, cluster_.within(1, 100));
  world.later(cluster_.within(200, 3000), [&node] { node.slow_down({}, {}); });
}

void Faults::hang_disk(SimNode& node) {
  if (!node.is_running() || !may_go_down(How::killed, node)) return;
  cluster_.world().trace.count("disks that hang");
  node.hang_disk(true);
  cluster_.world().later(cluster_.within(500, 7000), [this, &node] {
    if (phase_ == Phase::chaos) node.hang_disk(false);
  });
}

// Brokers refuse records. Files that they must write still have space, so no broker ends.
void Faults::full_disk(SimNode& node) {
  if (node.starts() == 0) return;  // a broker needs space for its first start
  World& world = cluster_.world();
  world.trace.count("full disks");
  world.trace.line("the disk of " + node.name() + " is full");
  node.fill_disk(world.random.below(2000));
  world.later(cluster_.within(50, 3000), [this, &node] {
    if (phase_ != Phase::chaos) return;
    node.empty_disk();
    cluster_.revive(node);
  });
}

// Logs that fail stay offline until the broker restarts. Somebody soon restarts it.
void Faults::break_disk(SimNode& node) {
  if (!node.is_running() || !may_go_down(How::killed, node)) return;
  World& world = cluster_.world();
  world.trace.count("disk errors");
  const bool is_flush = world.random.chance(2);
  world.trace.line("the disk of " + node.name() + (is_flush ? " flushes nothing" : " fails once"));
  if (is_flush) {
    node.fs().fail_flushes(true);
  } else if (world.random.chance(2)) {
    node.fs().fail_read(world.random.below(200));
  } else {
    node.fs().fail_call(world.random.below(200));
  }
  node.needs_restart();
  world.later(cluster_.within(200, 4000), [this, &node, starts = node.starts()] {
    node.fs().fail_flushes(false);
    if (phase_ != Phase::chaos || node.starts() != starts) return;
    if (node.is_running()) node.crash("restarted after a disk error");
    cluster_.revive(node);
    if (cluster_.world().random.chance(2)) stop_later(node);
  });
}

// A clean stop shows whether the disk has the records whose flush had failed.
void Faults::stop_later(SimNode& node) {
  cluster_.world().later(cluster_.within(500, 2000), [this, &node] {
    if (phase_ != Phase::chaos || !node.is_serving()) return;
    node.stop();
    come_back(node, cluster_.within(50, 1000));
  });
}

// The other brokers are often killed as well, and return last. They then have records that this one must wait for.
void Faults::lose_pages(SimNode& node) {
  if (!node.is_running() || !may_go_down(How::power, node)) return;
  World& world = cluster_.world();
  if (world.random.chance(2)) {
    node.lose_volume();
  } else {
    node.lose_pages();
  }
  come_back(node, cluster_.within(50, 500));
  if (world.random.chance(2)) return;
  for (const auto& other : cluster_.nodes()) {
    if (!other->is_running() || other->id() == stranded_) continue;
    other->crash("killed");
    come_back(*other, cluster_.within(50, 3000));
  }
}

// The broker restarts, and cannot open the logs of one topic until somebody repairs them and restarts it again.
void Faults::refuse_logs(SimNode& node) {
  if (!node.is_running() || !may_go_down(How::killed, node)) return;
  World& world = cluster_.world();
  const std::string topic = world.random.chance(3) ? "passing" : any_place().first;
  world.trace.count("brokers that cannot open logs");
  world.trace.line(node.name() + " cannot open the logs of " + topic);
  node.crash("killed");
  node.refuse_logs(logs_of(topic));
  come_back(node, cluster_.within(50, 1000));
  world.later(cluster_.within(2000, 7000), [this, &node] {
    if (phase_ != Phase::chaos) return;
    node.repair_logs();
    cluster_.revive(node);
  });
}

// Every broker is the first leader of a partition of the new topic.
void Faults::refuse_new_logs(SimNode& controller, SimNode& node) {
  cluster_.world().trace.line(node.name() + " cannot open the logs of a new topic");
  node.refuse_logs(logs_of(kRefusedTopic));
  has_refused_topic_ = true;
  metadata::NewTopic topic{
      .name = kRefusedTopic, .partitions = static_cast<int32_t>(cluster_.nodes().size()), .replication_factor = 3};
  controller.run()->quorum()->host().controller()->create_topics(
      {.topics = {std::move(topic)}}, [this](const auto& reply) { has_refused_topic_ = reply.has_value(); });
}

std::vector<std::string> Faults::led_without_log() const {
  if (!has_refused_topic_) return {};
  const metadata::TopicImage* topic = cluster_.image().find_topic(kRefusedTopic);
  if (topic == nullptr) return {kRefusedTopic};
  std::vector<std::string> partitions;
  for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
    const Place place{kRefusedTopic, index};
    const BrokerId leader = cluster_.state(place)->leader;
    if (leader == kNoBroker || !cluster_.leads_now(leader, place)) partitions.push_back(to_string(place) + " (no log)");
  }
  return partitions;
}

// Connections have used up the file descriptors of a process, including some that its files had.
void Faults::take_descriptors(SimNode& node) {
  if (!node.is_running()) return;
  World& world = cluster_.world();
  const size_t open = node.fs().open_handles();
  const size_t left = open - std::min<size_t>(open, world.random.below(8));
  world.trace.count("times that file descriptors ran out");
  world.trace.line(node.name() + " may have " + std::to_string(left) + " files open");
  node.fs().limit_open_files(left);
  world.later(cluster_.within(200, 4000), [this, &node] {
    if (phase_ != Phase::chaos) return;
    node.fs().limit_open_files(io::sim::SimFileSystem::kNever);
    cluster_.revive(node);  // it ended if it could not write its metadata log
  });
}

void Faults::repair_disk(SimNode& node) {
  constexpr uint64_t kNever = io::sim::SimFileSystem::kNever;
  node.slow_down({}, {});
  node.hang_disk(false);
  node.empty_disk();
  node.repair_logs();
  node.fs().limit_open_files(kNever);
  node.fs().fail_flushes(false);
  node.fs().fail_call(kNever / 2);
  node.fs().fail_read(kNever / 2);
  if (node.is_running() && node.has_disk_error()) node.crash("restarted after a disk error");
}

}  // namespace millrace::sim
