#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/connect/group.h"
#include "operator/connect/rest/client.h"

namespace millrace::kafka_connect {

struct Poll {
  Result<Connectors> connectors = Error{Errc::connection_refused, "no worker is ready"};  // the error is not redacted
  Rest rest;                                  // of the worker that has answered
  std::vector<api::ConnectorPlugin> plugins;  // that all ready workers have, as far as they have answered
  std::string version;
  bool has_asked = false;
  bool has_new_worker = false;
};

using Dial = std::function<Rest(const std::string& address, http::TlsContext, const http::StopSignal*)>;

// Asks one worker for all connectors, and stays with it for as long as it answers. It asks each worker for its plugins
// only once, because they change only with a restart. For one thread.
class Poller {
 public:
  static constexpr int kFailuresMax = 2;  // in one poll

  Poller(Dial dial, const http::StopSignal& stop) : dial_(std::move(dial)), stop_(stop) {}
  Poll poll(const Group& group);

 private:
  struct Known {
    std::vector<api::ConnectorPlugin> plugins;
    std::string version;
  };
  Status meet(const Worker& worker, const Rest& rest, Poll& poll);

  const Dial dial_;
  const http::StopSignal& stop_;
  size_t turn_ = 0;
  std::map<std::string, Known> known_;  // by the pod and the time since when it is ready
};

}  // namespace millrace::kafka_connect
