#pragma once

#include <array>
#include <optional>

#include "tests/sim/mirror/permissions.h"
#include "tests/sim/mirror/registrations.h"
#include "tests/sim/mirror/site_faults.h"
#include "tests/sim/mirror/writers.h"

namespace millrace::sim {

// An administrator who creates the mirror, and then moves one topic from cluster to cluster while producers write to it
// in both. Leaders and controllers crash at the steps of each switch.
class Switches {
 public:
  Switches(Site& first, Site& second, SiteFaults& faults);

  void start();           // on World::timers
  void images_changed();  // of either cluster
  std::string unfinished() const { return running_ && running_->await_ready() ? "" : client_.describe(); }
  TimePoint progressed() const { return progressed_; }  // when the last switch began
  void compare();                                       // between two steps, once the standby has all records

 private:
  using Work = PatientClient::Work;
  // The administrator of an abandoned switch asks only once, and the controller crashes in the middle.
  enum class Kind : uint8_t { planned, forced, abandoned };
  struct Side {
    explicit Side(Site& of) : site(of), writers(of), consumer(of.new_client("consumer")) {}

    Site& site;
    Writers writers;
    PatientClient& consumer;
    bool is_writable = false;
    std::string step;  // what the metadata says about the topic
  };

  Side& primary() { return sides_[sides_[0].is_writable ? 0 : 1]; }
  Side& standby() { return sides_[sides_[0].is_writable ? 1 : 0]; }
  Work run();
  Work create();
  Work create_mirror(Site& source, Site& target, std::string topics);
  Work settle();
  bool is_steady();
  Work switch_over(Kind kind);
  void disturb(Side& side);

  World& world_;
  SiteFaults& faults_;
  std::array<Side, 2> sides_;
  PatientClient& client_;
  Permissions permissions_{client_};
  Registrations registrations_;
  bool copies_acls_ = false;  // in both directions
  Kind kind_ = Kind::planned;
  TimePoint progressed_{};
  int crashes_left_ = 0;
  std::optional<Work> running_;
};

}  // namespace millrace::sim
