#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "broker/base/strings.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/call_registry.h"
#include "broker/protocol/mirror_api.h"
#include "operator/connect/rest/client.h"
#include "operator/plan/mirrors/mirror_report.h"

// Models of what the operator talks to besides Kubernetes and the brokers' controller.
namespace millrace::app {

using kube::Json;

// A version of a subject consists of its text and its references.
struct ModelRegistry {
  protocol::CallRegistryResponse answer(const protocol::CallRegistryRequest& request) {
    const Json reply = answer(request.method, split(request.target, '/'),
                              Json::parse(std::string(request.body.text()), nullptr, false));
    const int status = reply.contains("error_code") ? reply["error_code"].get<int>() / 100 : 200;
    return {static_cast<int16_t>(status), Bytes::copy_of(reply.dump())};
  }

  Json answer(const std::string& method, const std::vector<std::string_view>& path, const Json& body) {
    std::vector<Json>& versions = subjects[std::string(path.at(2))];
    Json missing{{"error_code", 40401}, {"message", ""}};
    if (method == "DELETE") {
      ++writes;
      return std::exchange(versions, {}).empty() ? missing : Json::array();
    }
    auto found = versions.empty() ? versions.end() : versions.end() - 1;
    if (method == "POST") {
      const Json given{{"schema", body["schema"]}, {"references", body.value("references", Json::array())}};
      if (path.size() > 3 && std::ranges::count(versions, given) == 0) {
        versions.push_back(given);
        ++writes;
      }
      found = std::ranges::find(versions, given);
    }
    if (found == versions.end()) return missing;
    Json entry = *found;
    entry["id"] = entry["version"] = found - versions.begin() + 1;
    return entry;
  }

  std::map<std::string, std::vector<Json>> subjects;
  int64_t writes = 0;
};

struct ModelMirrors {
  protocol::ManageMirrorsResponse answer(const protocol::ManageMirrorsRequest& request) {
    using protocol::MirrorAction;
    const auto action = static_cast<MirrorAction>(request.action);
    protocol::ManageMirrorsResponse response;
    if (action == MirrorAction::list) {
      for (const auto& [name, mirror] : mirrors) response.mirrors.push_back(mirror);
      return response;
    }
    ++writes;
    plan::MirrorReport& mirror = mirrors[request.name];
    if (action == MirrorAction::remove)
      response.error_code = static_cast<int16_t>(protocol::ErrorCode::policy_violation);
    if (action == MirrorAction::pause) mirror.state = "Paused";
    if (action == MirrorAction::pause && request.force) mirror.owner.clear();
    if (action == MirrorAction::resume || mirror.state.empty()) mirror.state = "Copying";
    if (action != MirrorAction::put) return response;
    mirror.name = request.name;
    mirror.owner = request.owner;
    mirror.knows_topics = true;
    mirror.properties.clear();
    for (const auto& one : request.properties) mirror.properties.push_back({one.name, one.value});
    return response;
  }

  std::map<std::string, plan::MirrorReport> mirrors;
  int64_t writes = 0;
};

// The REST API of a group of workers that have one plugin, a sink.
struct ModelWorkers {
  struct Sink {
    Json config;
    std::string state;

    std::string group() const {
      return config.value("consumer.override.group.id", "connect-" + config.value("name", ""));
    }
  };

  Result<std::string> answer(const std::string& worker, const kafka_connect::RestRequest& request) {
    if (request.path == "/") return std::string(R"({"version": "4.3.1"})");
    if (request.path == "/connector-plugins")
      return std::string(R"([{"class": "Sink", "type": "sink", "version": "1"}])");
    if (request.path.starts_with("/connectors?")) return describe(worker).dump();
    if (request.method != "GET") ++writes;
    const Json body = Json::parse(request.body, nullptr, false);
    if (request.path == "/connectors") {
      const bool is_new = sinks.emplace(body["name"], Sink{body["config"], body["initial_state"]}).second;
      return is_new ? Result<std::string>("") : Error{Errc::conflict, "it exists"};
    }
    const std::vector<std::string_view> path = split(request.path, '/');
    const auto sink = sinks.find(std::string(path.at(2)));
    if (sink == sinks.end()) return Error{Errc::not_found, request.path};
    const std::string_view verb = path.size() > 3 ? path[3] : "";
    if (request.method == "GET") return sink->second.config.dump();
    if (verb == "config") sink->second.config = body;
    if (verb == "offsets") on_offsets_deleted(sink->first, sink->second.group());
    if (verb == "stop" || verb == "resume") sink->second.state = verb == "stop" ? "STOPPED" : "RUNNING";
    if (verb.empty()) sinks.erase(sink);
    return std::string();
  }

  Json describe(const std::string& worker) const {
    Json all = Json::object();
    for (const auto& [name, sink] : sinks) {
      const Json instance{{"id", 0}, {"state", sink.state}, {"worker_id", worker}};
      const Json tasks = sink.state == "STOPPED" ? Json::array() : Json::array({instance});
      all[name] = {{"info", {{"config", sink.config}}},
                   {"status", {{"type", "sink"}, {"connector", instance}, {"tasks", tasks}}}};
    }
    return all;
  }

  std::map<std::string, Sink> sinks;
  std::function<void(const std::string& sink, const std::string& group)> on_offsets_deleted;
  int64_t writes = 0;
};

}  // namespace millrace::app
