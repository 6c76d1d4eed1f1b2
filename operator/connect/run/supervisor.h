#pragma once

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "broker/http/stop_signal.h"
#include "operator/connect/run/alarm.h"
#include "operator/connect/run/context.h"
#include "operator/connect/run/inventory.h"

namespace millrace::kafka_connect {

class GroupRunner;

// Watches the KafkaConnects, their pods and the KafkaConnectors, and keeps a GroupRunner for each KafkaConnect. Its own
// thread restarts lost watches, and reconciles the KafkaConnectors that have no KafkaConnect. Thread-safe.
class Supervisor {
 public:
  static constexpr size_t kGroupsMax = 200;

  // `name_spaces` empty: all. It ignores namespaces in which the CRDs or the permissions for them are missing.
  // Errors: those of kube::Client.
  static Result<std::unique_ptr<Supervisor>> start(Context context, std::vector<std::string> name_spaces);
  ~Supervisor();

  std::vector<kube::Object> resources() const { return inventory_.list("", ""); }
  // Empty if all watches work.
  std::string why_not_ready() const;

 private:
  struct Watched {
    std::string kind;
    std::string name_space;
    std::atomic<bool> is_lost = false;
    std::unique_ptr<kube::Watch> watch;
  };

  explicit Supervisor(Context context);
  Status watch_name_space(const std::string& name_space);
  Status watch(Watched& watched);
  Result<std::vector<kube::Object>> forget_deleted(const Watched& watched);
  void on_event(const kube::WatchEvent& event);
  void run();
  // Returns whether it must be called again soon.
  bool keep_runners();
  Duration reconcile_orphans();

  const Context context_;
  Inventory inventory_;
  http::StopSignal stop_;
  Alarm alarm_;
  Mutex mutex_;                                                      // a leaf
  std::set<kube::ObjectKey> changed_ GUARDED_BY(mutex_);             // KafkaConnects
  std::map<kube::ObjectKey, std::unique_ptr<GroupRunner>> runners_;  // only for the thread
  std::list<Watched> watches_;                                       // The list is fixed after the start.
  std::thread thread_;
};

}  // namespace millrace::kafka_connect
