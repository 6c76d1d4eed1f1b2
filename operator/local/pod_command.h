#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/object.h"

// The process that a pod describes. Pure. docs/internals/local-backend.md has the rules.
namespace millrace::local {

using Ports = std::map<std::string, uint16_t>;  // by the name of the container port

inline constexpr std::string_view kLocalHost = "127.0.0.1";
inline constexpr std::string_view kPortsAnnotation = "millrace.dev/local-ports";
inline constexpr std::string_view kPidAnnotation = "millrace.dev/local-pid";
inline constexpr std::string_view kWorkerLabel = "millrace.dev/connect";

// Whether the pod is a worker of Kafka Connect, which needs the brokers to start and to stop cleanly.
inline bool is_worker(const kube::Object& pod) { return !pod.label(kWorkerLabel).empty(); }

// The ports that the first container asks for.
Ports wanted_ports(const kube::Object& pod);
// Distance between the ports of consecutive pods. The first pod gets the port that the container asks for, if it is
// free. The ports stay below the range for outgoing connections, because such a connection could take a port while its
// pod is down.
inline constexpr uint16_t kPortStride = 100;
inline constexpr uint16_t kPreferredPortMax = 32'000;
uint16_t preferred_port(const kube::Object& pod, uint16_t wanted);
// The ports that the pod has; empty before they are chosen.
Ports given_ports(const kube::Object& pod);
std::string ports_text(const Ports& ports);
Ports parse_ports(std::string_view text);

struct Volume {
  enum class Source : uint8_t { config_map, secret, claim, empty };
  std::string name;
  Source source = Source::empty;
  std::string object;                          // name of the ConfigMap, Secret or claim
  std::string mount_path;                      // "" if the first container does not mount the volume
  bool is_optional = false;                    // The Secret or its keys may be missing.
  std::map<std::string, std::string> items{};  // keys of the Secret by file name; empty: all keys
};
// Error: invalid_argument if the local backend does not support the kind of a volume.
Result<std::vector<Volume>> volumes_of(const kube::Object& pod);

// Name and value of each environment variable of the first container, in order. References are resolved, and the local
// addresses are included.
std::vector<std::pair<std::string, std::string>> environment_of(const kube::Object& pod, const Ports& ports);

struct Mount {
  std::string path;       // path in the pod
  std::string directory;  // path on this machine
};
// Replaces the paths that lie below a mount.
std::string replace_paths(const std::string& given, const std::vector<Mount>& mounts);
// command and args with replaced variables and paths. Error: invalid_argument if the container has no command.
Result<std::vector<std::string>> arguments_of(const kube::Object& pod,
                                              const std::vector<std::pair<std::string, std::string>>& environment,
                                              const std::vector<Mount>& mounts);

struct Probe {
  std::string path;
  uint16_t port = 0;  // 0: there is no readiness probe, so the pod is ready as soon as its process runs
  std::chrono::seconds period{10};
  std::chrono::seconds timeout{1};
  int64_t failures_max = 3;
};
Probe readiness_of(const kube::Object& pod, const Ports& ports);
std::chrono::seconds grace_of(const kube::Object& pod);

// The ports of a pod on this machine; nothing before they are chosen.
using PortsOf = std::function<std::optional<Ports>(const kube::ObjectKey& pod)>;

// Replaces the cluster's DNS names. On Kubernetes, the pods of a StatefulSet reach each other at
// POD.SERVICE.NAMESPACE.svc:PORT, where PORT is the container port. On the local backend, every pod is at 127.0.0.1
// with its own ports. This function therefore replaces each "POD.SERVICE.NAMESPACE.svc:PORT" in `text` with
// "127.0.0.1:LOCAL_PORT" if SERVICE and NAMESPACE are those of `pod`. The rest of the text stays unchanged. Pure.
// Error: not_found if a named pod has no ports yet.
Result<std::string> with_local_addresses(std::string_view text, const kube::Object& pod, const PortsOf& ports_of);

}  // namespace millrace::local
