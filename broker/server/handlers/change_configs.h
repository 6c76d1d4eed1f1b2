#pragma once

#include <memory>
#include <utility>

#include "broker/metadata/controller.h"
#include "broker/security/security_config.h"
#include "broker/server/handlers/admin_reply.h"
#include "broker/server/handlers/rights.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

// For the audit log.
inline std::string change_words(const metadata::AlterConfigs::Item& item) {
  std::string words;
  for (const metadata::ConfigChange& change : item.changes) {
    const bool is_told = change.value && !security::is_secret(security::general_name(change.name));
    words.append(words.empty() ? "" : ", ").append(change.name).append(is_told ? "=" + *change.value : "");
  }
  return words;
}

// Shared by AlterConfigs and IncrementalAlterConfigs: sends `command` to the controller and answers with the outcome of
// each resource.
template <class Response>
void change_configs(Services& services, const Access& access, metadata::AlterConfigs command, Reply<Response> reply) {
  std::vector<metadata::ConfigResource> asked;
  Response refused;
  for (auto& item : std::exchange(command.resources, {})) {
    const metadata::ConfigResource& resource = item.resource;
    const auto need = on_config(Operation::alter_configs, resource.type, resource.name);
    if (const auto denied = command.validate_only ? access.deny(need) : access.deny_change(need, change_words(item))) {
      refused.responses.push_back({.resource_type = resource.type, .resource_name = resource.name});
      denied->set(refused.responses.back());
      continue;
    }
    asked.push_back(resource);
    command.resources.push_back(std::move(item));
  }
  auto held = std::make_shared<TimedReply<Response>>(std::move(reply));  // no timeout: the request has none
  services.controller->alter_configs(std::move(command),
                                     held->with([asked = std::move(asked), refused = std::move(refused)](
                                                    const Result<metadata::AlterConfigsReply>& changed) {
                                       Response response = refused;
                                       for (size_t i = 0; i < asked.size(); ++i) {
                                         auto& out = response.responses.emplace_back();
                                         out.resource_type = asked[i].type;
                                         out.resource_name = asked[i].name;
                                         set_outcome(out, Unit{});
                                         if (!changed) {
                                           set_outcome(out, changed.error());
                                         } else if (const Status& outcome = changed->resources[i].second; !outcome) {
                                           set_outcome(out, outcome.error());
                                         }
                                       }
                                       return response;
                                     }));
}

}  // namespace millrace::server::handlers
