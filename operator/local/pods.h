#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/backoff.h"
#include "broker/base/clock.h"
#include "broker/base/logger.h"
#include "broker/io/file_system.h"
#include "broker/io/loopback_ports.h"
#include "broker/io/process.h"
#include "operator/kube/client.h"
#include "operator/local/pod_command.h"

namespace millrace::local {

// Whether GET http://127.0.0.1:PORT/PATH returns a 2xx status in time.
using Prober = std::function<bool(const Probe& probe)>;
// The Prober for real pods. It sends one GET on a new connection and waits for at most the probe's timeout.
bool probe_http(const Probe& probe);

struct PodsOptions {
  std::string directory;          // of the local cluster; absolute, because programs may run in another directory
  std::string program_directory;  // searched first for commands without '/'
  kube::Client* client = nullptr;
  io::FileSystem* fs = nullptr;
  Clock* clock = nullptr;
  io::ProcessRunner* runner = nullptr;
  io::LoopbackPorts* ports = nullptr;
  Prober probe;
  std::string java = "java";  // runs in place of the command `java`
};

// Runs pods as processes, by the rules in docs/internals/local-backend.md. It uses these paths in its directory:
//
//   pods/NAMESPACE/POD/{ports.json,volumes,mnt} ports outlive the pod, volumes do not
//   volumes/NAMESPACE/CLAIM                     deleted with the claim
//   logs/NAMESPACE/POD.log                      standard output and error of the pod's processes (process_log.h)
//
// A process that ends is restarted: at once if it ran for at least kSteadyAfter, otherwise after a pause that doubles
// up to kRestartPauseMax. Use this object on one thread only; the processes end with that thread.
class Pods {
 public:
  static constexpr std::chrono::milliseconds kRestartPauseMin{200};
  static constexpr std::chrono::seconds kRestartPauseMax{10};
  static constexpr std::chrono::seconds kSteadyAfter{10};
  static constexpr std::chrono::milliseconds kFirstProbes{50};    // interval of probes until the pod is ready
  static constexpr std::chrono::milliseconds kWorkerProbes{250};  // the same for workers
  static constexpr std::chrono::seconds kWorkerStopMax{20};       // limits their grace period in stop()
  static constexpr std::chrono::milliseconds kWaitForObjects{200};

  explicit Pods(PodsOptions options) : options_(std::move(options)) {}

  // Does all work that is due. It never waits, except for a probe's timeout. Returns the first error; other pods are
  // still processed.
  Status step();
  // Asks all processes to end, and kills those that exceed their grace period. Repeat the call until it returns true:
  // all processes have then ended and the status of their pods says so. The pods remain and run again with the next
  // Pods object. Workers end first, because they store their offsets in the brokers.
  bool stop();

 private:
  struct Life {  // the state of one pod
    std::string uid;
    std::unique_ptr<io::Process> process;
    TimePoint started_at{};
    TimePoint start_after{};
    TimePoint probe_after{};
    TimePoint kill_after{};
    bool has_ports = false;  // ports are chosen for the next start
    bool is_worker = false;
    bool was_asked_to_end = false;
    bool was_killed = false;
    bool is_ready = false;
    int64_t failures = 0;  // consecutive failures of the probe
    int64_t restarts = 0;
    Backoff backoff{kRestartPauseMin, kRestartPauseMax};
    std::chrono::seconds grace{0};
    std::string started_text;
    std::string waiting_for;  // why there is no process
    std::string last_end;
    std::string last_words;  // end of the log of a failed process
    io::ExitStatus last_exit;
  };

  Life& life_of(const kube::Object& pod);
  Status care_for(const kube::Object& pod);
  Status start(const kube::Object& pod, Life& life);
  Result<std::vector<Mount>> make_volumes(const kube::Object& pod);
  Status remove_volumes(const kube::Object& pod);
  // Chooses the ports of all pods that are about to start. Returns true if that changed an object.
  Result<bool> give_ports(const std::vector<kube::Object>& pods);
  Result<bool> give_ports(const kube::Object& pod, const std::vector<kube::Object>& pods);
  std::optional<Ports> ports_of(const kube::ObjectKey& pod) const;
  Ports remembered_ports(const kube::ObjectKey& pod) const;
  std::string ports_path(const kube::ObjectKey& pod) const;
  Result<std::string> localized(std::string_view text, const kube::Object& pod) const;
  void look_for_end(const kube::Object& pod, Life& life);
  void probe(const kube::Object& pod, Life& life);
  bool has_ended(Life& life);  // sends SIGTERM, later SIGKILL
  Status let_go(const kube::Object& pod);
  Status write_status(const kube::Object& pod, const Life& life);
  Status remove_claims();
  std::string pod_directory(const kube::ObjectKey& key) const;
  std::string log_path(const kube::Object& pod) const;
  std::string place(std::string_view part, const std::string& name_space, const std::string& name) const;

  const PodsOptions options_;
  const Logger log_{"local"};
  std::map<kube::ObjectKey, Life> lives_;
  std::vector<Life> orphans_;  // processes whose pods were deleted
};

}  // namespace millrace::local
