#include "broker/control/controller_host.h"

#include <utility>

#include "broker/base/ensure.h"
#include "broker/control/logger.h"
#include "broker/control/metadata_machine.h"
#include "broker/control/refusals.h"

namespace millrace::control {

// Appends the controller's records to the quorum's log.
class ControllerHost::Writer final : public machine::LogWriter {
 public:
  // `drained` is called once: after a proposal was refused and all proposals have an outcome.
  Writer(Quorum& quorum, raft::Tenure tenure, Offset next, std::function<void()> drained)
      : quorum_(quorum), tenure_(tenure), next_(next), writes_(std::make_shared<OpenWrites>()) {
    writes_->drained = std::move(drained);
  }

  // Called by the machine, on one thread at a time.
  void append(std::vector<machine::Record> records, Committed committed) override {
    next_ = next_.next(static_cast<int64_t>(records.size()));
    ++writes_->open;
    quorum_.propose(tenure_, encode_payload(records),
                    [last = next_.previous(), committed = std::move(committed), writes = writes_](Status done) {
                      if (!done) writes->refused = true;
                      committed(done ? Result<Offset>(last) : Result<Offset>(done.error()));
                      if (--writes->open == 0 && writes->refused && !writes->told.exchange(true)) {
                        writes->drained();
                      }
                    });
  }
  size_t batch_bytes_max() const override { return kPayloadBytesMax; }

 private:
  // Outlives the writer until the last proposal has an outcome.
  struct OpenWrites {
    std::function<void()> drained;
    std::atomic<size_t> open{0};
    std::atomic<bool> refused{false};
    std::atomic<bool> told{false};
  };
  Quorum& quorum_;
  const raft::Tenure tenure_;
  Offset next_;
  const std::shared_ptr<OpenWrites> writes_;
};

// One term of this broker as the controller.
struct ControllerHost::Active {
  Active(Quorum& quorum, raft::Tenure tenure, Offset next, std::function<void()> drained)
      : writer(quorum, tenure, next, std::move(drained)) {}
  Writer writer;
  std::shared_ptr<metadata::LocalController> controller;
  // Used only on the loop.
  bool has_extra_tick = false;
  BrokerId failing = kNoBroker;  // the last one that was reported as gone
};

ControllerHost::ControllerHost(ControllerHostOptions options)
    : options_(std::move(options)),
      balancer_(options_.planning_loop != nullptr ? *options_.planning_loop : *options_.loop, *options_.clock) {}
ControllerHost::~ControllerHost() { follow(); }

void ControllerHost::lead(metadata::ImagePointer image, raft::Tenure tenure, metadata::FormerController former) {
  follow();
  const Offset from = image->applied;
  auto active =
      std::make_shared<Active>(*options_.quorum, tenure, image->applied.next(), [failed = options_.on_failed, tenure] {
        if (failed) failed(tenure);
      });
  active->controller =
      metadata::LocalController::start({.log = &active->writer,
                                        .clock = options_.clock,
                                        .config = options_.config,
                                        .new_uuid = options_.new_uuid,
                                        .quorum = [quorum = options_.quorum] { return quorum->view(); },
                                        .is_short_of_space = options_.is_short_of_space,
                                        .recovered = metadata::ImageBuilder(std::move(image)),
                                        .former = former,
                                        .on_failed =
                                            [](const Error& why) {
                                              kLog.info("the controller stopped", {{"why", why.to_string()}});
                                            }});
  // Runs before any other command: a cluster without an id would refuse a registering broker for good.
  active->controller->initialize(options_.cluster_id, options_.features, [](const Result<Unit>& done) {
    if (!done) kLog.warn("could not initialize the metadata log", {{"why", done.error().to_string()}});
  });
  {
    MutexLock lock(mutex_);
    active_ = active;
    active_flag_.store(true, std::memory_order_release);
  }
  kLog.info("this broker is now the controller", {{"offset", from}});
  options_.loop->post([this, waiting = std::weak_ptr<Active>(active)] { tick(waiting); });
  balancer_.run(std::shared_ptr<metadata::LocalController>(active, active->controller.get()));
}

void ControllerHost::follow() {
  std::shared_ptr<Active> ended;
  {
    MutexLock lock(mutex_);
    ended = std::exchange(active_, nullptr);
    active_flag_.store(false, std::memory_order_release);
  }
  if (ended == nullptr) return;
  ended->controller->stop();
  kLog.info("this broker is no longer the controller");
}

std::shared_ptr<metadata::LocalController> ControllerHost::controller() const {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return nullptr;
  // Shares the lifetime of the term, because the machine uses the writer until its last command is answered.
  return {active_, active_->controller.get()};
}

void ControllerHost::note_gone(metadata::BrokerGone gone, std::function<void()> done) {
  const std::shared_ptr<metadata::LocalController> active = controller();
  if (active == nullptr) return done();
  std::weak_ptr<Active> term;
  {
    const MutexLock lock(mutex_);
    term = active_;
  }
  active->note_gone(gone, [this, active, term, gone, done = std::move(done)](const Result<Unit>& outcome) {
    done();
    options_.loop->post([this, term, gone, is_accepted = static_cast<bool>(outcome)] {
      const std::shared_ptr<Active> still = term.lock();
      const bool is_repeated = still != nullptr && still->has_extra_tick && still->failing == gone.id;
      if (is_accepted && !is_repeated) {
        kLog.info("fenced a broker whose process has ended: its address refuses the connections of two brokers",
                  {{"broker", gone.id}});
      }
      if (still != nullptr) still->failing = gone.id;
      tick(term, /*is_extra=*/true);  // The partitions that exceed one command do not wait for the regular tick.
    });
    if (!outcome) {
      kLog.info("did not fence a broker whose process seems to have ended",
                {{"broker", gone.id}, {"why", outcome.error().to_string()}});
    }
  });
}

void ControllerHost::note_refused(BrokerId broker, const Error& why) {
  const std::string words = why.to_string();
  if (!refused_.is_new(std::to_string(broker.value()) + words)) return;
  kLog.warn("refused a broker that cannot join the cluster; it will stop", {{"broker", broker}, {"why", words}});
}

void ControllerHost::tick(std::weak_ptr<Active> waiting, bool is_extra) {
  const std::shared_ptr<Active> active = waiting.lock();
  if (active == nullptr || !is_active()) return;
  // Several series of steps at once would keep heartbeats waiting.
  if (is_extra && std::exchange(active->has_extra_tick, true)) return;
  active->controller->tick([this, waiting, is_extra](const Result<metadata::TickReply>& reply) {
    if (reply && !reply->awaited.empty() && awaited_.is_new(reply->awaited)) {
      kLog.warn("after the accepted loss, partitions have no leader until these brokers have reported their records",
                {{"brokers", reply->awaited}});
    }
    for (const BrokerId id : reply ? reply->fenced : std::vector<BrokerId>()) {
      kLog.info("fenced a broker whose heartbeats have stopped", {{"broker", id}});
    }
    const bool more = reply && reply->more;
    const Duration pause = reply ? reply->pause : metadata::kTickInterval;
    options_.loop->post([this, waiting, is_extra, more, pause] {
      if (!is_extra) {
        options_.loop->run_after(pause, [this, waiting] { tick(waiting); });
      } else if (const std::shared_ptr<Active> still = waiting.lock()) {
        still->has_extra_tick = false;
      }
      if (more) tick(waiting, /*is_extra=*/true);
    });
  });
}

namespace {

// Returns a callback that passes on the controller's reply as the answer of a call.
template <class Reply, class Make>
auto answering(ControllerDone done, Make make) {
  return [done = std::move(done), make](Result<Reply> reply) {
    if (!reply) return done(reply.error());
    done(make(std::move(*reply)));
  };
}
template <class Reply>
auto answering(ControllerDone done) {
  return answering<Reply>(std::move(done), [](Reply reply) { return ControllerAnswer(std::move(reply)); });
}

// For commands that end something. If that does not exist, the answer is WasSo{false} instead of an error.
std::function<void(Result<Unit>)> whether_it_was(ControllerDone done) {
  ControllerDone told = [done = std::move(done)](Result<ControllerAnswer> answer) {
    if (!answer && answer.error().code == Errc::not_found) return done(ControllerAnswer(WasSo{false}));
    done(std::move(answer));
  };
  return answering<Unit>(std::move(told), [](Unit) { return ControllerAnswer(WasSo{true}); });
}

// Heartbeats are not written to the log, so only the quorum knows whether this broker is still the controller.
ControllerDone if_confirmed(const Quorum& quorum, ControllerDone done) {
  return [&quorum, done = std::move(done)](Result<ControllerAnswer> answer) {
    if (!answer) return done(std::move(answer));
    const std::optional<std::chrono::milliseconds> ago = quorum.confirmed_ago();
    if (!ago) return done(Error{Errc::not_controller, "the controller on this broker has just stopped"});
    std::get<metadata::BrokerHeartbeatReply>(*answer).confirmed_ago = *ago;
    done(std::move(answer));
  };
}

struct Ask {
  metadata::LocalController& controller;
  BalancerRunner& balancer;
  const Quorum& quorum;
  const std::function<void(ForwardedRequest, ControllerDone)>& serve_forwarded;
  ControllerDone done;

  void operator()(metadata::RegisterBroker call) {
    const BrokerId id = call.id;
    controller.register_broker(
        std::move(call),
        answering<metadata::RegisterBrokerReply>(std::move(done), [id](metadata::RegisterBrokerReply reply) {
          if (!reply.given_up.empty()) {
            kLog.warn("partitions begin empty: all their replicas were on lost disks",
                      {{"broker", id}, {"partitions", reply.given_up}});
          }
          return ControllerAnswer(std::move(reply));
        }));
  }
  void operator()(metadata::BrokerHeartbeat call) {
    controller.broker_heartbeat(call, answering<metadata::BrokerHeartbeatReply>(if_confirmed(quorum, std::move(done))));
  }
  void operator()(metadata::AlterPartition call) {
    controller.alter_partition(std::move(call), answering<metadata::AlterPartitionReply>(std::move(done)));
  }
  void operator()(metadata::AllocateProducerIds call) {
    controller.allocate_producer_ids(call, answering<metadata::ProducerIdBlock>(std::move(done)));
  }
  void operator()(EnsureOffsetsTopic) {
    controller.ensure_offsets_topic(answering<int32_t>(
        std::move(done), [](int32_t partitions) { return ControllerAnswer(OffsetsTopicReply{partitions}); }));
  }
  void operator()(AutoCreateTopic call) {
    metadata::CreateTopics command;
    command.topics.push_back({.name = std::move(call.name)});
    controller.create_topics(std::move(command), [done = std::move(done)](Result<metadata::CreateTopicsReply> reply) {
      if (!reply) return done(reply.error());
      if (reply->topics.empty()) return done(Error{Errc::invalid_topic, {}});
      const Result<metadata::CreatedTopic>& topic = reply->topics.front().second;
      if (!topic) return done(topic.error());
      done(ControllerAnswer(Unit{}));
    });
  }
  void operator()(EnsureTransactionsTopic) {
    controller.ensure_transactions_topic(answering<int32_t>(
        std::move(done), [](int32_t partitions) { return ControllerAnswer(OffsetsTopicReply{partitions}); }));
  }
  void operator()(metadata::MayStop call) {
    controller.may_stop(std::move(call), answering<metadata::MayStopReply>(std::move(done)));
  }
  void operator()(metadata::ReleasePermit call) {
    controller.release_permit(std::move(call), whether_it_was(std::move(done)));
  }
  void operator()(metadata::DrainLeadership call) {
    controller.drain_leadership(call, answering<metadata::DrainLeadershipReply>(std::move(done)));
  }
  void operator()(metadata::Decommission call) { controller.decommission(call, answering<Unit>(std::move(done))); }
  void operator()(metadata::CancelDecommission call) {
    controller.cancel_decommission(call, whether_it_was(std::move(done)));
  }
  void operator()(metadata::Rebalance call) {
    controller.rebalance(call, answering<metadata::MovePlan>(std::move(done)));
  }
  void operator()(metadata::PlanMoves call) {
    controller.plan_moves(call.decommission, answering<metadata::MovePlan>(std::move(done)));
  }
  void operator()(metadata::PreviewBalance call) { balancer.preview(controller, call, std::move(done)); }
  void operator()(metadata::CommitRemoteLog call) {
    controller.commit_remote_log(call, answering<Unit>(std::move(done)));
  }
  void operator()(metadata::ForgetTier call) { controller.forget_tier(call, answering<Unit>(std::move(done))); }
  void operator()(metadata::UnregisterBroker call) {
    controller.unregister_broker(call, answering<Unit>(std::move(done)));
  }
  void operator()(metadata::DescribeCluster) {
    controller.describe_cluster(answering<metadata::ClusterReport>(std::move(done)));
  }
  void operator()(ForwardedRequest call) {
    if (!serve_forwarded) return done(Error{Errc::unsupported_version, "forwarded requests"});
    serve_forwarded(std::move(call), std::move(done));
  }
  void operator()(const BrokerRequest&) { ENSURE(false); }  // ControllerHost::serve() answers it
};

}  // namespace

void ControllerHost::serve(BrokerId caller, ControllerCall call, ControllerDone done) {
  if (auto* request = std::get_if<BrokerRequest>(&call)) {
    if (!serve_broker) return done(Error{Errc::unsupported_version, "requests of brokers"});
    return serve_broker(std::move(*request), std::move(done));
  }
  const std::shared_ptr<metadata::LocalController> active = controller();
  if (active == nullptr) {
    const BrokerId leader = options_.quorum->leader();
    return done(Error{Errc::not_controller, leader == kNoBroker
                                                ? "no broker leads the metadata quorum"
                                                : "broker " + std::to_string(leader.value()) + " is the controller"});
  }
  const auto* const heartbeat = std::get_if<metadata::BrokerHeartbeat>(&call);
  if (heartbeat != nullptr && heartbeat->machine_ms > 0 && caller != options_.config.self && options_.cluster_clock) {
    done = [time = options_.cluster_clock->compare(caller, heartbeat->machine_ms),
            done = std::move(done)](Result<ControllerAnswer> answer) {
      if (answer) std::get<metadata::BrokerHeartbeatReply>(*answer).time = time;
      done(std::move(answer));
    };
  }
  // Keeps the controller alive until the answer is sent.
  const char* const needs_topic = std::holds_alternative<EnsureOffsetsTopic>(call)        ? "consumer groups are"
                                  : std::holds_alternative<EnsureTransactionsTopic>(call) ? "transactions are"
                                                                                          : nullptr;
  const bool is_about_its_place =
      std::holds_alternative<metadata::RegisterBroker>(call) || std::holds_alternative<metadata::BrokerHeartbeat>(call);
  ControllerDone held = [this, active, done = std::move(done), kind = call.index(), began = options_.clock->now(),
                         caller, needs_topic, is_about_its_place](Result<ControllerAnswer> answer) {
    if (is_about_its_place && !answer && is_final(answer.error().code)) note_refused(caller, answer.error());
    if (needs_topic != nullptr && !answer && answer.error().code == Errc::invalid_replication_factor) {
      const std::string words = answer.error().to_string();
      if (refused_.is_new(needs_topic + words))
        kLog.warn(std::string(needs_topic) + " unavailable until more brokers join the cluster", {{"why", words}});
    }
    if (options_.metrics != nullptr) options_.metrics->served[kind].record(options_.clock->now() - began);
    // The controller stopped before it began the command, so the caller can ask the next controller.
    if (!answer && answer.error().code == Errc::shutting_down) {
      answer = Error{Errc::not_controller, "the controller on this broker has just stopped"};
    }
    done(std::move(answer));
  };
  std::visit(
      [&](auto& of) {
        Ask{*active, balancer_, *options_.quorum, serve_forwarded, std::move(held)}(std::move(of));
      },
      call);
}

}  // namespace millrace::control
