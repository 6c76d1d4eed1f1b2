#include "tests/sim/sim_node.h"

namespace millrace::sim {

using io::sim::SimFileSystem;

SimNode::SimNode(World& world, BrokerId id, std::vector<BrokerId> voters, const ConfigValues& values, uint64_t seed,
                 Events events)
    : world_(world),
      events_(std::move(events)),
      name_("broker " + std::to_string(id.value())),
      fs_(seed * 2),
      clock_(world.clock, std::chrono::seconds(100 * id.value())),
      random_(seed * 2 + 1) {
  ENSURE(fs_.create_directories("/data"));
  fs_.on_disk_read([this](const std::string& path) { check_disk_read(path); });
  machine_ = {.id = id,
              .voters = std::move(voters),
              .values = values,
              .fs = &fs_,
              .clock = &clock_,
              .random = &random_,
              .network = &world.clients,
              .boot_id = "boot 0",
              .around = [this](NodeLoop& loop, const std::function<void()>& task) { around(loop, task); }};
}

SimNode::~SimNode() {
  if (run_) run_->crash();
}

// A slow disk delays the loop that used it. After a process has died in an I/O call, it does nothing more.
void SimNode::around(NodeLoop& loop, const std::function<void()>& task) {
  if (run_) shown_times_.note(run_->clock().wall_ms(), world_.clock.wall_ms());
  const uint64_t before = fs_.calls();
  if (world_.has_small_cache && world_.clock.now() >= evicts_at_) evict_logs();
  running_ = &loop;
  task();
  running_ = nullptr;
  const uint64_t calls = fs_.calls();
  if (calls > dies_after_) return end_later("died in an I/O call");
  if (calls != before && is_disk_hung_) {
    hung_loops_.push_back(&loop);
    loop.inner().pause_until(TimePoint::max());
  } else if (calls != before && per_write_ != Duration::zero()) {
    loop.inner().pause_until(world_.clock.now() + per_write_ * static_cast<int64_t>(calls - before) + per_flush_);
  }
}

// The metadata log has loops of its own, which wait for the disk.
void SimNode::evict_logs() {
  evicts_at_ = world_.clock.now() + std::chrono::milliseconds(random_.below(random_.chance(3) ? 10 : 1000));
  fs_.evict([](const std::string& path) {
    const std::string directory = io::parent_path(path);
    return !directory.ends_with("metadata-0") && std::isdigit(directory.back()) != 0;
  });
}

void SimNode::check_disk_read(const std::string& path) {
  if (running_ == nullptr || run_ == nullptr || io::ReadScope::is(io::ReadScope::Kind::waits)) return;
  world_.trace.count("reads from the disk");
  if (Mutex::is_any_held()) world_.trace.violation("no read from the disk holds a lock", name_ + ": " + path);
  if (!run_->may_wait_for_disk(*running_))
    world_.trace.violation("no event loop waits for a read from the disk", name_ + ": " + path);
}

void SimNode::hang_disk(bool hangs) {
  if (std::exchange(is_disk_hung_, hangs) != hangs)
    world_.trace.line("the disk of " + name_ + (hangs ? " hangs" : " works again"));
  if (hangs) return;
  for (NodeLoop* loop : std::exchange(hung_loops_, {})) loop->inner().pause_until(suspended_until_);
}

void SimNode::configure(std::string cluster_id, std::vector<BrokerId> voters, ConfigValues values) {
  ENSURE(!run_);
  machine_.cluster_id = std::move(cluster_id);
  machine_.voters = std::move(voters);
  machine_.values = std::move(values);
}

void SimNode::start() {
  if (run_) return;
  ++starts_;
  is_ending_ = is_stopping_ = is_dark_ = has_disk_error_ = false;
  dies_after_ = SimFileSystem::kNever;
  suspended_until_ = {};
  fs_.limit_open_files(SimFileSystem::kNever);  // resets the limit of the former process
  world_.trace.line(name_ + " starts");
  run_ = std::make_unique<BrokerRun>(
      world_, machine_,
      BrokerRun::Events{.on_image = [this](const metadata::ImagePointer& image) { events_.on_image(id(), image); },
                        .on_end = [this](const Error& why) { cannot_go_on(why); }});
  if (const Status started = run_->start(); !started) cannot_go_on(started.error());
}

void SimNode::cannot_go_on(const Error& why) {
  // A broker that dies in an I/O call may be freeing space at that moment.
  const bool is_dying = fs().calls() > dies_after_;
  if (why.code == Errc::disk_full && !is_dying) {
    world_.trace.violation("a full disk ends no broker", name_ + ": " + why.to_string());
  }
  if (why.code == Errc::no_descriptors) world_.trace.count("brokers that ended without a file descriptor");
  end_later(why.to_string());
}

void SimNode::end_later(const std::string& why) {
  if (std::exchange(is_ending_, true)) return;
  world_.between.push_back([this, why, starts = starts_] {
    if (run_ && starts == starts_) crash(why);
  });
}

void SimNode::crash(const std::string& why) { end(why, false); }
void SimNode::lose_power() { end("loses power", true); }

void SimNode::lose_volume() {
  crash("its volume drops out");
  world_.trace.count("volumes mounted again");
  may_have_lost_ = true;
  fs_.lose_power();
}

void SimNode::lose_pages() {
  crash("its writeback has failed");
  world_.trace.count("failed writebacks");
  may_have_lost_ = has_lost_pages_ = true;
  for (const std::string& segment : segments()) fs_.lose_pages(segment);
}

std::vector<std::string> SimNode::segments() const {
  std::vector<std::string> paths = fs_.files();
  std::erase_if(paths, [](const std::string& path) {
    const std::string directory = io::parent_path(path);
    return !path.ends_with(".log") || directory.ends_with("metadata-0") || std::isdigit(directory.back()) == 0;
  });
  return paths;
}

void SimNode::check_clean_stop() {
  if (may_hide_error_ || !fs_.exists(std::string(kDataDirectory) + "/.kafka_cleanshutdown").value_or(false)) return;
  for (const std::string& segment : segments()) {
    if (!fs_.is_durable(segment))
      world_.trace.violation("the disk has all records after a clean stop", name_ + ": " + segment);
  }
}

void SimNode::end(const std::string& why, bool power) {
  if (!run_) return;
  may_hide_error_ = may_hide_error_ || (has_disk_error_ && fs_.calls() > dies_after_);
  world_.trace.line(name_ + (power ? "" : " crashes: ") + (power ? " loses power" : why));
  world_.trace.count(power ? "power losses" : "crashes");
  is_ending_ = true;
  hang_disk(false);
  fs_.die_at_call(0);
  events_.on_gone(id(), power);
  run_->crash();
  run_.reset();
  if (power) {
    may_have_lost_ = is_dark_ = true;
    fs_.lose_power();
    machine_.boot_id = "boot " + std::to_string(++power_losses_);
  } else {
    fs_.restart();
  }
}

void SimNode::stop() {
  if (!run_ || std::exchange(is_stopping_, true)) return;
  world_.trace.line(name_ + " is asked to stop");
  run_->stop([this] {
    world_.trace.line(name_ + " has stopped");
    world_.trace.count("controlled stops");
    world_.between.push_back([this, starts = starts_] {
      if (!run_ || starts != starts_) return;
      run_.reset();
      fs_.restart();
      check_clean_stop();
    });
  });
}

void SimNode::suspend(Duration time) {
  if (!run_) return;
  world_.trace.line(name_ + " is suspended for " + std::to_string(time.count() / 1'000'000) + " ms");
  world_.trace.count("suspensions");
  suspended_until_ = world_.clock.now() + time;
  run_->suspend(suspended_until_);
}

void SimNode::resume() {
  suspended_until_ = {};
  if (run_) run_->suspend({});
}

void SimNode::refuse_logs(const std::string& prefix) {
  refuses_logs_ = true;
  fs_.fail_opens(prefix);
}

void SimNode::repair_logs() {
  if (!std::exchange(refuses_logs_, false)) return;
  fs_.fail_opens("");
  crash("restarted after its logs were repaired");
}

void SimNode::die_at_call(uint64_t skip) {
  dies_after_ = skip >= SimFileSystem::kNever / 2 ? SimFileSystem::kNever : fs_.calls() + skip;
  fs_.die_at_call(skip);
}

void SimNode::spare() {
  if (is_doomed() && fs_.calls() <= dies_after_) die_at_call(SimFileSystem::kNever / 2);
}

std::shared_ptr<replication::Partition> SimNode::find(const std::string& topic, int32_t partition) const {
  if (!run_ || run_->partitions() == nullptr) return nullptr;
  return run_->partitions()->find(topic, PartitionIndex{partition});
}

}  // namespace millrace::sim
