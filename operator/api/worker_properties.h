#pragma once

#include <initializer_list>
#include <string_view>

namespace millrace::api {

// Whether the operator derives this property of Kafka Connect itself, and so rejects it in a KafkaConnect.
inline bool is_reserved_worker_property(std::string_view name) {
  for (const std::string_view own : {"group.id", "config.storage.topic", "offset.storage.topic", "status.storage.topic",
                                     "plugin.path", "consumer.group.id"}) {
    if (name == own) return true;
  }
  for (const std::string_view family : {"listeners", "admin.listeners", "rest.advertised.", "config.providers"}) {
    if (name.starts_with(family)) return true;
  }
  for (const std::string_view client : {"producer.", "consumer.", "admin."}) {
    if (name.starts_with(client)) name.remove_prefix(client.size());
  }
  if (name == "ssl.cipher.suites" || name == "ssl.enabled.protocols" || name == "ssl.protocol") return false;
  return name == "bootstrap.servers" || name == "security.protocol" || name.starts_with("sasl.") ||
         name.starts_with("ssl.");
}

}  // namespace millrace::api
