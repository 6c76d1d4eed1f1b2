#pragma once

#include <set>

#include "tests/sim/mirror/site.h"

namespace millrace::sim {

// An administrator who grants a permission on the switched topic before each switch, and revokes it afterwards.
class Permissions {
 public:
  using Work = PatientClient::Work;

  // `client` tells what the administrator waits for.
  explicit Permissions(PatientClient& client) : client_(client) {}

  Work create_wildcard(Site& primary);  // with a denial that limits it
  Work grant(Site& primary, Site& standby);
  Work revoke(Site& primary);
  Work see_revoked(Site& standby);
  void image_changed(Site& site) const;

 private:
  Work create(Site& site, metadata::Acl acl);

  PatientClient& client_;
  metadata::Acl granted_;
  int grants_ = 0;
  std::set<std::pair<const Site*, metadata::Acl>> revoked_;
};

}  // namespace millrace::sim
