#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/truth.h"
#include "tests/sim/world.h"

namespace millrace::sim {

class Cluster;
class SimNode;

// What goes wrong, and what operators do meanwhile. Between two steps.
class Faults {
 public:
  explicit Faults(Cluster& cluster) : cluster_(cluster) {}

  void begin();  // one after another, until end()
  void end();    // everything is repaired
  // One machine fails, or one way between two, until end(). A majority of the quorum's voters is well. False when
  // there is no such machine.
  bool fail_one();
  // In a healthy cluster: deletes topics and creates them again while one broker's metadata lags for that time. The
  // topics stay until the end of the run, where a transaction that was left open in them shows.
  void remake_topics_behind_one_broker(Duration lag);
  // In a healthy cluster: a broker is down until end(). Within that time, its replica of the compacted topic moves
  // away, the other replicas remove tombstones, and the replica moves back.
  void miss_compaction(Duration time);
  void hang_when_called(SimNode& node);  // now and then, as the operator calls it
  // While one machine has failed: the partition has one replica, which is to move there.
  bool moves_alone(const Place& place) const { return moving_alone_.contains(place); }
  Duration time_to_notice() const { return time_to_notice_; }  // the failure of fail_one(), beyond a session
  // While one machine has failed: the partitions of a new topic whose leaders have no log.
  std::vector<std::string> led_without_log() const;

 private:
  enum class How : uint8_t { power, killed, in_a_call, asked };
  void next();
  void knock();
  void tell_who_is_gone();
  void one();
  bool may_go_down(How how, const SimNode& node);
  void go_down(SimNode& node);
  void cut_power();  // of several machines at once
  Place any_place();
  void strand_leader();
  void change_minimum();
  void lower_minimum_behind(SimNode& leader, const Place& place, int looks);
  void set_minimum(const std::string& topic, int minimum);
  void restore_minimum();
  void move_lone_replicas(SimNode& controller, SimNode& to);
  void elect_uncleanly(const Place& place);
  void come_back(SimNode& node, Duration after);
  void cut(SimNode& from, SimNode& to, bool both);
  void mend(SimNode& from, SimNode& to);
  void block(SimNode& from, SimNode& to, bool both);  // for a while
  void mend_later(SimNode& from, SimNode& to, bool both, Duration time);
  void bad_weather();
  void slow_links(SimNode& node);
  void slow_disk(SimNode& node);
  void full_disk(SimNode& node);
  void turn_clock(SimNode& node);
  void break_disk(SimNode& node);
  void hang_disk(SimNode& node);
  void stop_later(SimNode& node);
  void lose_pages(SimNode& node);
  void refuse_logs(SimNode& node);
  void refuse_new_logs(SimNode& controller, SimNode& node);
  void take_descriptors(SimNode& node);
  void repair_disk(SimNode& node);
  void cut_clients(SimNode& node);
  void move_leaders();
  void reassign();
  void move_away_and_back(SimNode& node);
  void move(const Place& place, std::vector<BrokerId> replicas);
  void change_voters();
  void make_or_delete_topic();
  void keep_running();
  void next_of_bucket();
  void disturb_bucket();
  void cut_off_bucket(SimNode& node);
  void repair_bucket();
  void enable_tiering(const std::string& topic, Duration after);
  void next_setting();
  void remove_settings();

  Cluster& cluster_;
  // Much goes wrong by chance; nothing does, and who has ended is started again; one machine has failed.
  enum class Phase : uint8_t { chaos, repaired, one_fails };
  Phase phase_ = Phase::chaos;
  bool has_begun_ = false;
  SimNode* wrong_clock_ = nullptr;
  Duration time_to_notice_{};
  std::set<Place> moving_alone_;
  std::set<std::pair<size_t, std::string>> changed_settings_;  // with their topic, or ""
  bool has_refused_topic_ = false;
  BrokerId stranded_ = kNoBroker;  // a leader that is left alone until it has a successor: no other fault hits it
};

}  // namespace millrace::sim
