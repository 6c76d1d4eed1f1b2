#pragma once

#include <atomic>
#include <set>
#include <string>
#include <thread>

#include "operator/connect/run/connectors_pass.h"
#include "operator/connect/run/poller.h"
#include "operator/connect/workers/workers.h"

namespace millrace::kafka_connect {

// Reconciles one KafkaConnect and its KafkaConnectors on a thread of its own, so that slow workers or brokers delay no
// other resource. The public methods are thread-safe.
class GroupRunner {
 public:
  static constexpr std::chrono::milliseconds kPauseMin{250};  // combines the changes of many resources
  static constexpr std::chrono::seconds kLagInterval{30};     // A busy sink's lag differs in every poll.

  // `context` and `inventory` must outlive this object. Throws std::system_error if it cannot start its thread.
  GroupRunner(const Context& context, Inventory& inventory, const kube::Object& connect);
  ~GroupRunner();

  const std::string& uid() const { return uid_; }
  void wake() { alarm_.ring(); }
  // Cancels the requests to workers, and does not wait.
  void stop();
  bool has_stopped() const { return has_stopped_; }

 private:
  void run();
  Duration pass(const kube::Object& connect);
  Status observe(const std::vector<Declared>& declared, Situation& situation, Poll& poll);
  void learn_secrets(const std::vector<Declared>& declared, Situation& situation);
  Result<Duration> reconcile_workers(const std::vector<Declared>& declared, Situation& situation, const Poll& poll);
  Duration after_failure(const kube::Object& connect, const Error& error);

  const Context& context_;
  Inventory& inventory_;
  const kube::ObjectKey key_;
  const std::string uid_;
  http::StopSignal stop_;
  Alarm alarm_;
  std::atomic<bool> has_stopped_ = false;

  // Only the thread uses these.
  std::optional<api::KafkaConnect> valid_;  // The connectors go on with the last valid spec.
  Workers workers_;
  Poller poller_{stop_};
  KafkaReader read_kafka_;
  Sender sender_;
  Redactor redactor_;
  std::set<std::string> known_secrets_;  // the hashes of those that redactor_ has
  std::vector<ConnectorUse> uses_;       // of the last successful poll
  bool has_poll_failed_ = false;
  bool has_several_autoscalers_ = true;  // unless the operator may look
  TimePoint lags_due_;
  TimePoint hurries_until_;

  std::thread thread_;
};

}  // namespace millrace::kafka_connect
