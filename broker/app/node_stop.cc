#include <future>
#include <utility>

#include "broker/app/logger.h"
#include "broker/app/node_state.h"
#include "broker/properties/process_config.h"

namespace millrace::app {
namespace {

constexpr Duration kStopGrace = std::chrono::seconds(5);  // to send replies; waiting requests are answered at once
constexpr std::chrono::seconds kHandOverMax{2};           // for the quorum's leadership

// Runs `what` on the loop and waits for it.
void run_on(io::EventLoop& loop, const std::function<void()>& what) {
  std::promise<void> ran;
  loop.post([&] {
    what();
    ran.set_value();
  });
  ran.get_future().wait();
}

}  // namespace

// Ends the start, if it is still in progress. Afterwards no reply to the registration is handled, and partitions that
// were being opened are open.
void Node::State::end_join() {
  is_stopping.store(true, std::memory_order_release);
  if (lifecycle) run_on(*control_loop, [this] { lifecycle->stop(); });
  if (!quorum_apply || !background) return;
  run_on(*quorum_apply, [] {});  // begin_to_serve() may have posted open_partitions()
  run_on(*background, [] {});    // open_partitions() may have posted its last part
  run_on(*quorum_apply, [] {});
}

// Hands leadership of this broker's partitions to other brokers while it still serves.
void Node::State::leave() {
  if (!is_serving || images.load()->brokers.size() < 2) return;
  auto left = std::make_shared<std::promise<std::string>>();
  auto answer = left->get_future();
  lifecycle->shut_down(
      {.patience = std::chrono::milliseconds(config_int(config.values, properties::kStopPermitMs)),
       .hand_over = std::chrono::milliseconds(config_int(config.values, properties::kControlledShutdownMs))},
      [left](std::string words) { left->set_value(std::move(words)); });
  const std::string words = answer.get();
  if (!words.empty()) kLog.warn("stopping although other brokers have not taken over everything", {{"why", words}});
  auto handed = std::make_shared<std::promise<void>>();
  auto over = handed->get_future();
  quorum->node().transfer_leadership(std::nullopt, [handed](raft::Outcome) { handed->set_value(); });
  over.wait_for(kHandOverMax);
}

// Answers waiting group members and fetches at once. Each connection sends its pending replies before it closes.
void Node::State::stop_serving() {
  purgatory->shut_down();
  if (transactions) transactions->stop();
  if (groups) groups->stop();
  std::promise<void> drained;
  if (server) server->stop(kStopGrace, [&drained] { drained.set_value(); });
  // Only now, because a broker that has never served has no partitions for the requests that wait behind the gate.
  accepting.reset();
  if (server) drained.get_future().wait();
  if (groups) groups->stop();
  for (auto& loop : reactors) loop->stop();
}

void Node::State::stop_cluster() {
  if (peer_transport) peer_transport->set_acceptor(nullptr);
  if (replicator) replicator->stop_accepting();
  if (quorum) {
    std::promise<void> stopped_quorum;
    auto done = stopped_quorum.get_future();
    quorum->stop([&stopped_quorum] { stopped_quorum.set_value(); });
    done.wait();
  }
  if (raft_transport) run_on(*quorum_loop, [this] { raft_transport->stop(); });
  if (rpc_server) rpc_server->stop(Duration::zero());
  if (peer_route) peer_route->close();
  if (transactions_loop) {
    run_on(*transactions_loop, [] {});  // answers requests that have just ended
    transactions_loop->stop();
  }
  for (auto* loop : {&control_loop, &replication_loop, &quorum_loop}) {
    if (*loop) (*loop)->stop();
  }
  for (auto* loop : {&quorum_disk, &quorum_apply}) {
    if (*loop) (*loop)->stop();
  }
}

Status Node::State::stop() {
  if (stopped) return ok();
  stopped = true;
  if (lifecycle) leave();
  end_join();
  http.reset();
  if (purgatory) stop_serving();
  security.stop();
  stop_cluster();
  if (background) background->stop();
  Status outcome = ok();
  replicator.reset();
  // Stop the flusher before closing logs: if two flushes of a file overlap, the kernel reports a disk failure to only
  // one.
  if (flusher) flusher->stop();
  if (partitions) {
    outcome = partitions->close(lifecycle->epoch());
  } else if (dir && dir->was_clean() && serving == Serving::waits) {
    outcome = dir->mark_clean(dir->last_epoch());  // no log was opened, so the logs are still clean
  }
  // Tasks in the loops refer to these objects, so the order of destruction is explicit.
  server.reset();
  progress.groups = nullptr;
  progress.transactions = nullptr;
  transactions.reset();
  group_lag.reset();
  groups.reset();
  partitions.reset();
  isr_keeper.reset();
  isr_changer.reset();
  lifecycle.reset();
  producer_ids.reset();
  controller.reset();
  controller_client.reset();
  quorum.reset();
  rpc_server.reset();
  return outcome;
}

}  // namespace millrace::app
