#pragma once

#include <map>
#include <string>

#include "broker/mirror/control/driver.h"

namespace millrace::mirror {

// The part of mirrors that runs on the controller's broker: it keeps a Driver for each mirror, and answers
// ManageMirrors.
class Admin {
 public:
  Admin(const Context& context, SettingsStore& settings) : context_(context), settings_(settings) {}

  void apply(const metadata::ClusterImage& image);  // call it after changes, and at intervals
  // `listener` is the one that the client uses. The request may have a cluster ID only if the client has Alter.
  Task<Result<Response>> serve(Request request, std::string listener);
  std::vector<Response::MirrorStatus> statuses() const;

 private:
  std::shared_ptr<Watch> find(const std::string& name, bool wakes);  // null if there is no such mirror
  void note_administrator(const std::string& cluster_id);
  Task<Result<Response>> describe(const Request& request);
  Task<Status> put(const Request& request, std::string listener, Response& response);
  Task<Status> set_paused(Watch& watch, const Request& request, Response& response);
  Task<Status> remove(Watch& watch, const Request& request, Response& response);
  Task<Result<Response>> hand_over(const Request& request, std::string listener);

  const Context& context_;
  SettingsStore& settings_;
  std::map<std::string, Driver> drivers_;
};

}  // namespace millrace::mirror
