#include "broker/control/gone_watch.h"

#include <utility>

namespace millrace::control {

void GoneWatch::connection_broke(BrokerId broker) {
  if (!options_.host->is_active() && (!options_.leader || options_.leader() != broker)) return asked_.clear();
  if (asked_.contains(broker)) return;
  const metadata::ImagePointer image = options_.images->load();
  const metadata::BrokerImage* known = image->find_broker(broker);
  if (known == nullptr || known->fenced || known->rpc.port == 0) return;
  asked_.insert(broker);
  // Names the process that registered this address, and not one that has replaced it meanwhile.
  probe({.id = broker, .epoch = known->epoch}, {known->rpc.host, known->rpc.port}, 1);
}

void GoneWatch::again(std::function<void()> task) {
  options_.loop->run_after(std::chrono::milliseconds(5), [task = std::move(task), alive = alive_] {
    if (*alive) task();
  });
}

void GoneWatch::probe(const metadata::BrokerGone& gone, const io::Endpoint& at, int attempt) {
  constexpr int kProbesMax = 3;  // A dying process may close its listening socket after its connections.
  const auto ended = [this, gone, at, attempt, alive = alive_](Result<std::unique_ptr<io::Stream>> stream) {
    if (!*alive) return;
    if (!stream && stream.error().code == Errc::connection_refused) return report(gone, 1);
    const bool has_answered = stream || stream.error().code == Errc::connection_closed;
    if (has_answered && attempt < kProbesMax) return again([this, gone, at, attempt] { probe(gone, at, attempt + 1); });
    asked_.erase(gone.id);
  };
  options_.network->connect(*options_.loop, at, kConnectTimeout, ended);
}

void GoneWatch::report(const metadata::BrokerGone& gone, int attempt) {
  constexpr int kReportsMax = 50;  // for the time of an election, which this broker may win
  if (options_.host->is_active()) {
    return options_.host->note_gone(gone, [this, gone, alive = alive_, &loop = *options_.loop] {
      loop.post([this, gone, alive] {
        if (*alive) asked_.erase(gone.id);
      });
    });
  }
  if (attempt == 1 && options_.on_leader_gone) options_.on_leader_gone(gone.id);
  if (attempt < kReportsMax) return again([this, gone, attempt] { report(gone, attempt + 1); });
  asked_.erase(gone.id);
}

}  // namespace millrace::control
