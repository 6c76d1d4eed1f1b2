#pragma once

#include "cli/console/server/arguments.h"
#include "cli/console/server/sharing.h"
#include "cli/objects/broker_pages.h"
#include "cli/objects/connect_views.h"
#include "cli/session/owners.h"

namespace millrace::cli {

// What the console shows of a KafkaCluster's resources and of its brokers' HTTP pages. No ACL protects these sources,
// so the caller checks the user's permission. Thread-safe.
class OperatorPages {
 public:
  // `target` must have objects. In a pod, the console reaches the brokers' pods without the API server.
  OperatorPages(const Clock& clock, Target target, bool is_in_pod);

  Result<kube::Json> status();
  Result<kube::Json> metrics();
  Result<kube::Json> slow_requests();
  Result<kube::Json> plan(const console::Arguments& given);
  // The resources of a kind that own `names`, and all of them.
  Result<kube::Json> named_owners(const std::string& kind, const console::Arguments& given);
  Result<kube::Json> all_owners(const std::string& kind);
  Result<std::shared_ptr<const ConnectResources>> connect_resources();

  // The resource of a topic, user, group or subject, if it has one.
  Result<std::optional<kube::Object>> owner_of(const std::string& kind, const std::string& name, bool must_be_current);

 private:
  using Reduce = kube::Json (*)(std::string_view page);

  Result<std::shared_ptr<const Owners>> owners(const std::string& kind, bool must_be_current = false);
  Result<std::vector<BrokerView>> brokers() const;
  Result<std::string> page_of(const BrokerView& broker, const PageRequest& request) const;
  // Returns `brokers`, with the reduced page and the `id` of each, and `problems`.
  Result<kube::Json> ask_all(const PageRequest& request, Reduce reduce) const;

  const Clock& clock_;
  const Target target_;
  const kube::ObjectKey key_;
  const bool is_in_pod_;
  console::Cached<kube::Json> metrics_, slow_;
  console::Cached<Owners> topics_, users_, groups_, schemas_;
  console::Cached<ConnectResources> connects_;
};

}  // namespace millrace::cli
