#include "broker/control/gone_watch.h"

#include <string>
#include <utility>

#include "broker/control/logger.h"

namespace millrace::control {
namespace {

constexpr std::chrono::milliseconds kProbePause{5};
constexpr size_t kWitnessesWanted = 3;

}  // namespace

// The answers of the witnesses to one question.
struct GoneWatch::Hearing {
  metadata::BrokerGone gone;
  TimePoint expires;
  std::set<BrokerId> awaited{};
  std::set<BrokerId> silent_voters{};  // have not answered, including the suspect
  size_t voters = 0;
  bool is_confirmed = false;
  bool is_over = false;

  // A proposal cannot be withdrawn. Without a majority, it could be committed long after the fault has ended.
  bool can_commit() const { return silent_voters.empty() || 2 * silent_voters.size() < voters; }
};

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

void GoneWatch::testify(const metadata::BrokerGone& suspect, TestimonyDone done) const {
  const metadata::ImagePointer image = options_.images->load();
  const metadata::BrokerImage* known = image->find_broker(suspect.id);
  if (known == nullptr || known->epoch != suspect.epoch || known->rpc.port == 0) return done(Testimony::unknown);
  options_.network->connect(*options_.loop, {known->rpc.host, known->rpc.port}, kEvidenceAgeMax,
                            [done = std::move(done)](Result<std::unique_ptr<io::Stream>> stream) {
                              if (stream) return done(Testimony::accepted);
                              const bool is_refused = stream.error().code == Errc::connection_refused;
                              done(is_refused ? Testimony::refused : Testimony::unknown);
                            });
}

void GoneWatch::after(Duration pause, std::function<void()> task) {
  options_.loop->run_after(pause, [task = std::move(task), alive = alive_] {
    if (*alive) task();
  });
}

void GoneWatch::probe(const metadata::BrokerGone& gone, const io::Endpoint& at, int attempt) {
  constexpr int kProbesMax = 3;  // A dying process may close its listening socket after its connections.
  const TimePoint expires = options_.clock->now() + kEvidenceAgeMax;
  const auto ended = [this, gone, at, attempt, expires, alive = alive_](Result<std::unique_ptr<io::Stream>> stream) {
    if (!*alive) return;
    if (!stream && stream.error().code == Errc::connection_refused) return await_office(gone, expires, 1);
    const bool has_answered = stream || stream.error().code == Errc::connection_closed;
    if (has_answered && attempt < kProbesMax) {
      return after(kProbePause, [this, gone, at, attempt] { probe(gone, at, attempt + 1); });
    }
    asked_.erase(gone.id);
  };
  options_.network->connect(*options_.loop, at, kEvidenceAgeMax, ended);
}

// If the quorum's leader is gone, this broker may win the election.
void GoneWatch::await_office(const metadata::BrokerGone& gone, TimePoint expires, int attempt) {
  constexpr int kAttemptsMax = 50;
  if (options_.host->is_active()) return ask_witnesses(gone, expires);
  if (attempt == 1 && options_.on_leader_gone) options_.on_leader_gone(gone.id);
  if (attempt < kAttemptsMax) {
    return after(kProbePause, [this, gone, expires, attempt] { await_office(gone, expires, attempt + 1); });
  }
  asked_.erase(gone.id);
}

// Asks all voters, whose answers also show whether the quorum can commit, and other brokers if the voters are few.
void GoneWatch::ask_witnesses(const metadata::BrokerGone& gone, TimePoint expires) {
  const metadata::ImagePointer image = options_.images->load();
  const auto hearing =
      std::make_shared<Hearing>(Hearing{.gone = gone, .expires = expires, .voters = image->voters.size()});
  for (const metadata::VoterImage& voter : image->voters) {
    if (voter.id == options_.self) continue;
    hearing->silent_voters.insert(voter.id);
    if (voter.id != gone.id) hearing->awaited.insert(voter.id);
  }
  for (const auto& [id, broker] : image->brokers) {
    if (hearing->awaited.size() >= kWitnessesWanted) break;
    if (id != options_.self && id != gone.id && !broker.fenced) hearing->awaited.insert(id);
  }
  if (hearing->awaited.empty()) return doubt(gone, "there is no other broker to ask");
  for (const BrokerId witness : hearing->awaited) {
    const auto answered = [this, hearing, witness, alive = alive_, &loop = *options_.loop](Testimony testimony) {
      loop.post([this, hearing, witness, alive, testimony] {
        if (*alive) hear(*hearing, witness, testimony);
      });
    };
    options_.witnesses->ask(witness, gone, expires - options_.clock->now(), answered);
  }
}

// Does not wait for all witnesses, because one of them may be silent.
void GoneWatch::hear(Hearing& hearing, BrokerId witness, Testimony testimony) {
  if (hearing.is_over) return;
  hearing.awaited.erase(witness);
  if (testimony != Testimony::no_answer) hearing.silent_voters.erase(witness);
  hearing.is_confirmed = hearing.is_confirmed || testimony == Testimony::refused;
  hearing.is_over = true;
  if (testimony == Testimony::accepted) return doubt(hearing.gone, "another broker can connect to it");
  if (options_.clock->now() >= hearing.expires) return doubt(hearing.gone, "other brokers did not answer in time");
  if (hearing.is_confirmed && hearing.can_commit()) return report(hearing.gone);
  if (hearing.awaited.empty()) {
    return doubt(hearing.gone, hearing.is_confirmed ? "a majority of the metadata quorum does not answer"
                                                    : "no other broker confirms the refusal");
  }
  hearing.is_over = false;
}

void GoneWatch::report(const metadata::BrokerGone& gone) {
  options_.host->note_gone(gone, [this, gone, alive = alive_, &loop = *options_.loop] {
    loop.post([this, gone, alive] {
      if (*alive) asked_.erase(gone.id);
    });
  });
}

void GoneWatch::doubt(const metadata::BrokerGone& gone, const char* why) {
  if (doubts_.is_new(std::to_string(gone.epoch) + why)) {
    kLog.info("a broker's address refuses connections; the broker is fenced only if its session expires",
              {{"broker", gone.id}, {"why", why}});
  }
  after(kPauseAfterDoubt, [this, id = gone.id] { asked_.erase(id); });
}

}  // namespace millrace::control
