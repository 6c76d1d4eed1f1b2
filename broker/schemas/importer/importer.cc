#include "broker/schemas/importer/importer.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>

#include "broker/base/mutex.h"
#include "broker/base/url.h"
#include "broker/http/stop_signal.h"
#include "broker/protocol/api_key.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/host/registry.h"
#include "broker/server/request_context.h"

namespace millrace::schemas {
namespace {

using std::chrono::milliseconds;

constexpr size_t kItemsAtOnce = 200, kItemBytesAtOnce = size_t{256} << 10;
constexpr int kWavesMax = 100;  // What is left then, such as a cycle of references, is stored in any order.

Error error_of_source(const Error& error) {
  return {Errc::io, "the source's registry cannot be read: " + error.context};
}

Error error_for_conflicts(const std::map<VersionKey, std::string>& conflicts) {
  constexpr size_t kNamedMax = 3;
  std::string text = std::to_string(conflicts.size()) +
                     " of the source's versions cannot be imported. Delete conflicting versions here permanently, or "
                     "give the mirror a context of its own";
  size_t named = 0;
  for (const auto& [key, why] : conflicts) {
    if (why.empty() || named == kNamedMax) continue;
    text.append(named++ == 0 ? ". See " : "; ").append(version_name(key.first, key.second)).append(": ").append(why);
  }
  return {Errc::policy_violation, std::move(text)};
}

}  // namespace

Result<schema_client::Reply> Importer::ask_registry(const schema_client::Call& call) const {
  struct Answer {
    Mutex mutex;  // a leaf
    Condition arrived;
    std::optional<RestResponse> response GUARDED_BY(mutex);
  };
  if (is_cancelled_) return http::stopped_error();
  const auto answer = std::make_shared<Answer>();
  const server::RequestContext broker{
      .api = protocol::ApiKey::call_registry,
      .client_id = std::make_shared<const std::string>("millrace-mirror-" + options_.mirror),
      .connection = std::make_shared<const server::ConnectionInfo>()};
  registry_.serve({call.method, call.target, "mirror=" + percent_encoded(options_.mirror), call.body}, broker,
                  [answer](RestResponse response) {
                    const MutexLock lock(answer->mutex);
                    answer->response = std::move(response);
                    answer->arrived.notify_one();
                  });
  const MutexLock lock(answer->mutex);
  while (!options_.source.stop->is_set()) {
    if (const std::optional<RestResponse> response = std::exchange(answer->response, std::nullopt))
      return schema_client::Reply{response->status, response->body};
    answer->arrived.wait_for(answer->mutex, milliseconds(100));
  }
  return http::stopped_error();
}

Result<std::vector<std::string>> Importer::store(const std::vector<std::string>& items) const {
  const schema_client::Client here([this](const schema_client::Call& call) { return ask_registry(call); });
  std::vector<std::string> outcomes;
  while (outcomes.size() < items.size()) {
    std::string list = items[outcomes.size()];
    if (list.size() > kRequestBytesMax) {
      outcomes.emplace_back("it is too large");
      continue;
    }
    size_t end = outcomes.size() + 1;
    for (; end < std::min(items.size(), outcomes.size() + kItemsAtOnce) &&
           list.size() + items[end].size() <= kItemBytesAtOnce;
         ++end)
      list.append(",").append(items[end]);
    const Result<nlohmann::json> response = here.send({"POST", "/millrace/mirrored", "{\"items\":[" + list + "]}"});
    if (!response) return Error{Errc::io, "this cluster's registry: " + response.error().context};
    for (const nlohmann::json& one : *response)
      outcomes.push_back(one.is_string() ? one.get<std::string>() : one.dump());
    if (outcomes.size() != end) return Error{Errc::malformed, "this cluster's registry has skipped some items"};
  }
  return outcomes;
}

// A permanent deletion becomes a soft one, because a change of the source's permissions looks the same.
Status Importer::hide_removed(const SourceRegistry& source, const SourceVersions& versions) {
  std::vector<std::string> items;
  for (const auto& [key, id] : copied_ids_) {
    if (versions.contains(key)) continue;
    items.push_back(JsonObject()
                        .text("subject", source.name_here(key.first))
                        .number("version", key.second)
                        .number("id", id)
                        .finish());
  }
  TRY(store(items));
  std::erase_if(copied_ids_, [&](const auto& each) { return !versions.contains(each.first); });
  return ok();
}

// Each wave has the versions whose references are settled. A reference to a conflict would name another schema here.
Status Importer::copy_versions(SourceVersions waiting) {
  std::map<VersionKey, std::string> conflicts;  // with the reason, or "" if the version only references a conflict
  for (int wave = 0; !waiting.empty(); ++wave) {
    std::vector<VersionKey> keys;
    std::vector<std::string> items;
    for (auto& [key, version] : waiting) {
      bool waits = false;
      for (const VersionKey& target : version.references) {
        waits = waits || (wave < kWavesMax && waiting.contains(target));
        if (conflicts.contains(target)) conflicts.try_emplace(key);
      }
      if (waits || conflicts.contains(key)) continue;
      keys.push_back(key);
      // A version that only the list with the deleted ones has is deleted.
      if (version.is_deleted.value_or(true)) version.json.insert(1, "\"deleted\":true,");
      items.push_back(std::move(version.json));
    }
    TRY_ASSIGN(const std::vector<std::string> outcomes, store(items));
    for (size_t i = 0; i < keys.size(); ++i) {
      if (outcomes[i].empty()) {
        copied_ids_[keys[i]] = waiting.at(keys[i]).id;
      } else {
        conflicts[keys[i]] = outcomes[i];
      }
      waiting.erase(keys[i]);
    }
    for (const auto& each : conflicts) waiting.erase(each.first);
  }
  return conflicts.empty() ? ok() : error_for_conflicts(conflicts);
}

// Each config takes a request, so those that were read before take turns.
Status Importer::copy_configs(const SourceRegistry& source, bool is_thorough) {
  std::set<std::string> scopes{""};
  for (const auto& each : copied_ids_) scopes.insert({each.first.first, std::string(context_of(each.first.first))});
  std::erase_if(configs_, [&](const auto& each) { return !scopes.contains(each.first); });
  std::set<std::pair<TimePoint, std::string>> oldest_first;
  for (const std::string& scope : scopes) oldest_first.emplace(configs_[scope].read_at, scope);
  const TimePoint deadline = clock_.now() + milliseconds(is_thorough ? 3000 : 200);
  for (const auto& [read_at, scope] : oldest_first) {
    if (read_at != TimePoint::min() && clock_.now() > deadline) break;
    const Result<std::string> config = source.config(scope);
    if (!config) return error_of_source(config.error());
    if (!config->empty() || configs_[scope].exists) {
      JsonObject item;
      item.text("subject", source.name_here(scope)).json("config", config->empty() ? "{}" : *config);
      TRY_ASSIGN(const std::vector<std::string> outcomes, store({item.finish()}));
      if (!outcomes.front().empty())
        return Error{Errc::policy_violation, "the config of '" + scope + "': " + outcomes.front()};
    }
    configs_[scope] = {clock_.now(), !config->empty()};
  }
  return ok();
}

Status Importer::run_pass(const http::StopSignal& stop, bool is_thorough) {
  options_.source.stop = &stop;
  TRY_ASSIGN(const schema_client::Client client, schema_client::over_http(files_, options_.source));
  // Hosted registries limit the rate of requests, which must not end a long pass.
  bool has_answered = false;
  const auto get = [&](const std::string& target) -> Result<nlohmann::json> {
    for (milliseconds pause(250); !is_cancelled_; pause *= 2) {
      Result<nlohmann::json> response = client.get(target);
      const bool is_unavailable = !response && response.error().code == Errc::io;
      has_answered = has_answered || !is_unavailable;
      if (!is_unavailable || !has_answered || pause > milliseconds(2000) || stop.wait(pause)) return response;
    }
    return http::stopped_error();
  };
  SourceRegistry source(get, options_.context, options_.bytes_max);
  Result<SourceVersions> versions = source.versions();
  if (!versions) return error_of_source(versions.error());
  TRY(hide_removed(source, *versions));
  TRY(copy_versions(*std::move(versions)));
  return copy_configs(source, is_thorough);
}

}  // namespace millrace::schemas
