#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/convert/field_rules.h"
#include "operator/convert/parts.h"

namespace millrace::convert {

namespace {

// Clients reach these through a proxy that passes TLS on to the brokers.
constexpr std::array<std::string_view, 3> kAlwaysTls{"ingress", "route", "tlsroute"};

// Anything but a plain false counts as TLS.
bool has_tls(const Json& listener) {
  const Json& tls = value_at(listener, "tls");
  const Json& type = value_at(listener, "type");
  return std::any_of(kAlwaysTls.begin(), kAlwaysTls.end(), [&](auto one) { return type == one; }) ||
         !(tls.is_null() || tls == false);
}

void protect(const Json& listener, const std::string& at, Json& made, Notes& notes) {
  if (has_tls(listener)) {
    made["tls"] = true;
    notes.lost(at + ".tls",
               "the listener gets a new certificate authority. Give clients the new ca.crt, or set "
               "certificate.secretRef");
  }
  if (value_at(listener, "authentication").is_null()) return;
  const Json& type = value_at(listener, "authentication.type");
  const bool is_known = type == "scram-sha-512" || (type == "tls" && has_tls(listener));
  made["authentication"] = Json::array({{{"type", is_known ? type : Json("scram-sha-512")}}});
  notes.lost(at + ".authentication",
             is_known ? "no client can log in until it has a KafkaUser of Millrace"
                      : "the listener asks for scram-sha-512 instead, and no client can log in until it has a "
                        "KafkaUser of Millrace. Every user with a password can then use this listener");
}

}  // namespace

Json listeners_of(const Json& listeners, const std::string& cluster, Notes& notes) {
  if (listeners.is_null()) return Json::array();
  if (!listeners.is_array()) return listeners;
  Json result = Json::array();
  for (size_t i = 0; i < listeners.size(); ++i) {
    const std::string at = "spec.kafka.listeners[" + std::to_string(i) + "]";
    Json made = listener_of(listeners[i], at, cluster, notes);
    protect(listeners[i], at, made, notes);
    result.push_back(std::move(made));
  }
  return result;
}

}  // namespace millrace::convert
