#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "operator/kube/object.h"

// The broker's container in a pod or a pod template.
namespace millrace::desired {

inline bool has_port(const kube::Object& pod, std::string_view name) {
  for (const kube::Json& port : pod.json().value("/spec/containers/0/ports"_json_pointer, kube::Json::array())) {
    if (port.value("name", "") == name) return true;
  }
  return false;
}

inline kube::Json container_port(std::string_view name, uint16_t port) {
  return {{"name", name}, {"containerPort", port}, {"protocol", "TCP"}};
}

inline kube::Json http_probe(std::string_view path, std::string_view port, int period_seconds, int failures) {
  return {{"httpGet", {{"path", path}, {"port", port}}},
          {"periodSeconds", period_seconds},
          {"timeoutSeconds", 5},
          {"failureThreshold", failures}};
}

inline void set_property(const std::string& name, const std::string& value, kube::Json& pod) {
  kube::Json& arguments = pod["spec"]["containers"][0]["args"];
  arguments.insert(arguments.end(), {"--set", name + "=" + value});
}

inline void mount(kube::Json volume, const char* path, kube::Json& pod) {
  pod["spec"]["containers"][0]["volumeMounts"].push_back(
      {{"name", volume["name"]}, {"mountPath", path}, {"readOnly", true}});
  pod["spec"]["volumes"].push_back(std::move(volume));
}

// Escapes an argument or the value of a variable, in which Kubernetes would replace $(NAME) and $$.
inline std::string literal(std::string_view text) {
  std::string result;
  for (const char c : text) result.append(c == '$' ? 2 : 1, c);
  return result;
}

}  // namespace millrace::desired
