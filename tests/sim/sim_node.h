#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/sim/broker_run.h"

namespace millrace::sim {

// One machine of the cluster: its disk, its clocks, and the broker's process while there is one.
class SimNode {
 public:
  struct Events {
    // The process saw an image. Within a step.
    std::function<void(BrokerId, const metadata::ImagePointer&)> on_image;
    // The process is about to go: who is connected to it learns of it at once, or (power loss) not at all.
    std::function<void(BrokerId, bool silently)> on_gone;
  };
  SimNode(World& world, BrokerId id, std::vector<BrokerId> voters, const ConfigValues& values, uint64_t seed,
          Events events);
  ~SimNode();

  // What the next start begins with.
  void configure(std::string cluster_id, std::vector<BrokerId> voters, ConfigValues values);
  void use_network(io::Network& network) { machine_.network = &network; }  // instead of World::clients
  // Between two steps.
  void start();
  void crash(const std::string& why);
  void lose_power();
  // The process is killed, and unflushed writes are lost although the machine keeps running.
  void lose_volume();
  void lose_pages();
  void stop();  // as an operator does; a while later it is down
  void suspend(Duration time);
  void resume();

  // The process dies within the I/O call that comes after so many more.
  void die_at_call(uint64_t skip);
  void spare();  // it does not, if it has not yet
  // A write or flush of the disk takes so long; zero: no time.
  void slow_down(Duration per_write, Duration per_flush) { per_write_ = per_write, per_flush_ = per_flush; }
  // Each loop that writes to the disk stands still afterwards, until this is called with false.
  void hang_disk(bool hangs);
  // So many more bytes fit on the disk, until it is emptied.
  void fill_disk(uint64_t room) { fs_.leave_free(room); }
  void empty_disk() { fs_.leave_free(io::sim::SimFileSystem::kNever); }
  // No file whose path begins so can be opened. The repair ends the process, which would not try again by itself.
  void refuse_logs(const std::string& prefix);
  void repair_logs();

  BrokerId id() const { return machine_.id; }
  const std::string& name() const { return name_; }
  bool is_running() const { return run_ != nullptr; }
  bool is_dark() const { return is_dark_; }  // it has no power: nobody answers for it
  void power_on() { is_dark_ = false; }
  bool is_serving() const { return run_ && run_->is_serving() && !run_->is_stopping(); }
  bool is_suspended() const { return run_ && world_.clock.now() < suspended_until_; }
  bool is_stopping() const { return is_stopping_; }
  bool is_doomed() const { return run_ != nullptr && dies_after_ != io::sim::SimFileSystem::kNever; }
  void do_without_bucket() { machine_.has_bucket = false; }
  uint64_t starts() const { return starts_; }
  BrokerRun* run() { return run_.get(); }
  io::sim::SimFileSystem& fs() { return fs_; }
  NodeClock& clock() { return clock_; }
  const ShownTimes& shown_times() const { return shown_times_; }
  std::shared_ptr<replication::Partition> find(const std::string& topic, int32_t partition) const;
  // Its disk has failed: what that left offline comes back with the next start.
  void needs_restart() { has_disk_error_ = had_disk_error_ = true; }
  bool has_disk_error() const { return has_disk_error_; }
  bool had_disk_error() const { return had_disk_error_; }  // in any process so far
  // It lost its power, so that what it had may be gone, and in-sync sets may name it until the cluster knows it again.
  bool may_have_lost() const { return may_have_lost_; }
  // Only the recovery of its logs tells a broker of lost pages, and that follows its registration.
  void is_known_again(bool is_fenced) {
    if (!is_fenced || !has_lost_pages_) may_have_lost_ = has_lost_pages_ = false;
  }

 private:
  void around(NodeLoop& loop, const std::function<void()>& task);
  void evict_logs();
  void check_disk_read(const std::string& path);
  void end(const std::string& why, bool power);
  void cannot_go_on(const Error& why);
  std::vector<std::string> segments() const;  // of partitions
  void check_clean_stop();
  void end_later(const std::string& why);

  World& world_;
  const Events events_;
  const std::string name_;
  io::sim::SimFileSystem fs_;
  NodeClock clock_;
  ShownTimes shown_times_;
  io::sim::SimRandom random_;
  Machine machine_;
  std::unique_ptr<BrokerRun> run_;
  uint64_t starts_ = 0;
  uint64_t power_losses_ = 0;
  uint64_t dies_after_ = io::sim::SimFileSystem::kNever;
  Duration per_write_{}, per_flush_{};
  TimePoint suspended_until_{}, evicts_at_{};
  const NodeLoop* running_ = nullptr;  // null between tasks, when the checks read the logs
  bool is_disk_hung_ = false;
  std::vector<NodeLoop*> hung_loops_;
  bool refuses_logs_ = false;
  bool is_ending_ = false;
  bool is_stopping_ = false;
  bool is_dark_ = false;
  bool may_have_lost_ = false;
  bool has_lost_pages_ = false;
  bool may_hide_error_ = false;  // a process died before it could record a disk error
  bool has_disk_error_ = false;
  bool had_disk_error_ = false;
};

}  // namespace millrace::sim
