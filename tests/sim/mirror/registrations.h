#pragma once

#include <map>
#include <set>

#include "tests/sim/mirror/site.h"

namespace millrace::sim {

// Producers that register new schemas in both clusters all the time, and consumers that ask for their IDs.
class Registrations {
 public:
  using Work = PatientClient::Work;

  Work register_first(Site& primary, PatientClient& client);
  void start(Site& site) { running_.push_back(run(site)); }  // on World::timers
  void stop() { is_stopping_ = true; }

  // What is acknowledged before the end of a forced switch may be lost.
  void note_force(bool is_under_way);
  Work expect_all(Site& primary, PatientClient& client);  // after a planned switch

 private:
  Work run(Site& site);
  Work register_one(Site& site, PatientClient& client);
  io::Task<int> look_up(Site& site, PatientClient& client, int64_t id);  // returns the status

  std::map<int64_t, std::string> names_;  // by ID
  std::set<int64_t> lasting_;
  int64_t sent_ = 0, forces_ = 0;  // The latter is odd during a forced switch.
  bool is_stopping_ = false;
  std::list<Work> running_;
};

}  // namespace millrace::sim
