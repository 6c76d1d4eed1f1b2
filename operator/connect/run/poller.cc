#include "operator/connect/run/poller.h"

#include <set>
#include <utility>

namespace millrace::kafka_connect {
namespace {

std::string process_of(const Worker& worker) { return worker.uid + " " + std::to_string(worker.ready_ms); }

}  // namespace

Status Poller::meet(const Worker& worker, const Rest& rest, Poll& poll) {
  constexpr size_t kKnownPluginsMax = 1000;
  constexpr size_t kPluginBytesMax = 700;
  if (known_.contains(process_of(worker))) return ok();
  Known known;
  TRY_ASSIGN(known.version, read_version(rest));
  TRY_ASSIGN(const std::vector<api::ConnectorPlugin> plugins, read_plugins(rest));
  if (plugins.size() > kKnownPluginsMax)
    return Error{Errc::message_too_large, "a worker has more than 1,000 connector plugins"};
  for (const api::ConnectorPlugin& one : plugins) {
    if (one.class_name.size() + one.type.size() + one.version.size() <= kPluginBytesMax) known.plugins.push_back(one);
  }
  known_[process_of(worker)] = std::move(known);
  poll.has_new_worker = true;
  return ok();
}

Poll Poller::poll(const Group& group) {
  Poll poll;
  std::set<std::string> ready;
  int failures = 0;
  for (size_t i = 0, first = turn_; i < group.workers.size(); ++i) {
    const size_t index = (first + i) % group.workers.size();
    const Worker& worker = group.workers[index];
    if (!worker.is_ready) continue;
    ready.insert(process_of(worker));
    if (failures == kFailuresMax) continue;
    const Rest rest = dial_(worker.id, group.tls, &stop_);
    const Status met = meet(worker, rest, poll);
    if (!poll.connectors) {
      poll.has_asked = true;
      poll.connectors = met ? read_connectors(rest) : met.error();
      poll.rest = rest;
      turn_ = poll.connectors ? index : index + 1;
    }
    if (!met || !poll.connectors) ++failures;
  }
  std::erase_if(known_, [&](const auto& one) { return !ready.contains(one.first); });
  if (known_.empty()) return poll;
  poll.version = known_.begin()->second.version;
  poll.plugins = known_.begin()->second.plugins;
  for (const auto& [process, known] : known_) {
    std::set<std::string> classes;
    for (const api::ConnectorPlugin& one : known.plugins) classes.insert(one.class_name);
    std::erase_if(poll.plugins, [&](const api::ConnectorPlugin& one) { return !classes.contains(one.class_name); });
  }
  return poll;
}

}  // namespace millrace::kafka_connect
