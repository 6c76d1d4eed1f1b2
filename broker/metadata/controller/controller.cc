#include "broker/metadata/controller/controller.h"

#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/machine/runner.h"
#include "broker/metadata/config/min_insync.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/placement/balancer.h"
#include "broker/metadata/placement/moves.h"
#include "broker/metadata/state/accepted_loss.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

// The records of the largest command (10,000 partitions with many replicas) fit one batch.
constexpr machine::RunnerLimits kLimits{.commands_max = 10'000, .batch_bytes_max = 8u << 20};

const Error kNoSpace{Errc::disk_full, "the controller's disk is full: free disk space there, then retry"};

Decision<Result<MovePlan>> decide_plan(const ControllerState& state, std::optional<BrokerId> decommission,
                                       const DecisionContext& context) {
  Decision<Result<MovePlan>> decision{.records = {}, .reply = MovePlan{}, .also = {}};
  if (!decommission) {
    decision.reply = plan_rebalance(state, kPlannedMovesMax, context);
  } else if (state.image().find_broker(*decommission) == nullptr) {
    decision.reply = Error{Errc::broker_not_registered, "broker " + std::to_string(decommission->value())};
  } else {
    decision.reply = plan_decommission(state, *decommission, kPlannedMovesMax, context);
  }
  return decision;
}

class MachineController final : public LocalController {
 public:
  explicit MachineController(ControllerOptions options)
      : config_(options.config),
        new_uuid_(std::move(options.new_uuid)),
        quorum_(std::move(options.quorum)),
        is_short_of_space_(std::move(options.is_short_of_space)),
        clock_(*options.clock) {
    options.recovered.set_controller(config_.self);
    const Offset next = options.recovered.current().applied.next();
    machine_ = std::make_unique<machine::Runner<ControllerState>>(machine::RunnerOptions<ControllerState>{
        .log = options.log,
        .clock = options.clock,
        .limits = kLimits,
        .state = ControllerState(std::move(options.recovered), clock_.now(), options.former),
        .next = next,
        .on_failed = std::move(options.on_failed)});
  }

  ~MachineController() override { MachineController::stop(); }

  void create_topics(CreateTopics command, Done<CreateTopicsReply> done) override {
    Creation creation{std::make_shared<const CreateTopics>(std::move(command)), std::move(done)};
    unless_held([this, creation = std::move(creation)]() mutable { create(std::move(creation)); });
  }
  void delete_topics(DeleteTopics command, Done<DeleteTopicsReply> done) override {
    auto deletion = [this, command = std::move(command)](const ControllerState& state, machine::Now now) {
      return decide_deletion(state.image(), state.loads, command, context_at(now));
    };
    unless_held([this, deletion = std::move(deletion), done = std::move(done)]() mutable {
      submit_with(std::move(deletion), std::move(done));
    });
  }
  void create_partitions(CreatePartitions command, Done<CreatePartitionsReply> done) override {
    unless_held([this, command = std::move(command), done = std::move(done)]() mutable {
      submit_growth(std::move(command), std::move(done));
    });
  }
  void alter_configs(AlterConfigs command, Done<AlterConfigsReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void alter_client_quotas(AlterClientQuotas command, Done<AlterClientQuotasReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void change_access(ChangeAccess command, Done<AccessReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void change_recovery(ChangeRecovery command, Done<Unit> done) override {
    if (!std::holds_alternative<UndeleteTopic>(command.change)) return submit(std::move(command), std::move(done));
    unless_held([this, command = std::move(command), done = std::move(done)]() mutable {
      submit(std::move(command), std::move(done));
    });
  }
  void register_broker(RegisterBroker command, Done<RegisterBrokerReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void note_gone(BrokerGone command, Done<Unit> done) override { submit(command, std::move(done)); }
  void unregister_broker(UnregisterBroker command, Done<Unit> done) override { submit(command, std::move(done)); }
  void broker_heartbeat(BrokerHeartbeat command, Done<BrokerHeartbeatReply> done) override {
    submit(command, std::move(done));
    create_waiting();
  }
  void alter_partition(AlterPartition command, Done<AlterPartitionReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void elect_leaders(ElectLeaders command, Done<ElectLeadersReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void alter_reassignments(AlterReassignments command, Done<AlterReassignmentsReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void update_features(UpdateFeatures command, Done<UpdateFeaturesReply> done) override {
    submit(std::move(command), std::move(done));
  }
  void may_stop(MayStop command, Done<MayStopReply> done) override { submit(std::move(command), std::move(done)); }
  void release_permit(ReleasePermit command, Done<Unit> done) override { submit(std::move(command), std::move(done)); }
  void decommission(Decommission command, Done<Unit> done) override { submit(command, std::move(done)); }
  void cancel_decommission(CancelDecommission command, Done<Unit> done) override { submit(command, std::move(done)); }
  void drain_leadership(DrainLeadership command, Done<DrainLeadershipReply> done) override {
    submit(command, std::move(done));
  }
  void rebalance(Rebalance command, Done<MovePlan> done) override { submit(command, std::move(done)); }
  void plan_moves(std::optional<BrokerId> decommission, Done<MovePlan> done) override {
    submit_with([this, decommission](const ControllerState& state,
                                     machine::Now now) { return decide_plan(state, decommission, context_at(now)); },
                std::move(done));
  }
  void survey(SurveyFor purpose, Done<BalancerSurvey> done) override {
    machine_->submit(
        [this, purpose](const ControllerState& state, machine::Now now) {
          return Decision<BalancerSurvey>{.reply = survey_balance(state, purpose, context_at(now))};
        },
        std::move(done));
  }
  void take_assessment(Assessment assessment, Done<std::string> done) override {
    submit(std::move(assessment), std::move(done));
  }
  void describe_cluster(Done<ClusterReport> done) override {
    machine_->submit(
        [this](const ControllerState& state, machine::Now now) {
          return Decision<ClusterReport>{
              .records = {}, .reply = report_of(state, now, quorum_of(context_at(now)), config_), .also = {}};
        },
        std::move(done));
  }
  void commit_remote_log(CommitRemoteLog command, Done<Unit> done) override { submit(command, std::move(done)); }
  void change_mirrors(ChangeMirrors command, Done<Unit> done) override {
    if (!std::holds_alternative<FollowTopic>(command.change)) return submit(std::move(command), std::move(done));
    unless_held([this, command = std::move(command), done = std::move(done)]() mutable {
      submit_growth(std::move(command), std::move(done));
    });
  }
  void hold_topics(Duration time) override {
    {
      MutexLock lock(mutex_);
      held_until_ = clock_.now() + time;
    }
    create_waiting();
  }
  void forget_tier(ForgetTier command, Done<Unit> done) override { submit(command, std::move(done)); }
  void set_voters(SetVoters command, Done<Unit> done) override { submit(std::move(command), std::move(done)); }
  void allocate_producer_ids(AllocateProducerIds command, Done<ProducerIdBlock> done) override {
    submit_growth(command, std::move(done));
  }
  void tick(Done<TickReply> done) override {
    submit(Tick{}, std::move(done));
    create_waiting();
  }
  void decommission_progress(BrokerId node, Done<DecommissionProgress> done) override {
    machine_->submit(
        [node](const ControllerState& state, machine::Now now) {
          return Decision<DecommissionProgress>{
              .records = {}, .reply = metadata::decommission_progress(state, node, now.monotonic), .also = {}};
        },
        std::move(done));
  }
  void ensure_offsets_topic(Done<int32_t> done) override {
    submit_growth_with([this](const ControllerState& state,
                              machine::Now now) { return decide_offsets_topic(state.image(), context_at(now)); },
                       std::move(done));
  }
  void ensure_transactions_topic(Done<int32_t> done) override {
    submit_growth_with([this](const ControllerState& state,
                              machine::Now now) { return decide_transactions_topic(state.image(), context_at(now)); },
                       std::move(done));
  }
  void initialize(std::string cluster_id, FeatureRanges features, Done<Unit> done) override {
    submit_with(
        [this, cluster_id = std::move(cluster_id), features = std::move(features)](const ControllerState& state,
                                                                                   machine::Now now) {
          auto decision = decide_initialization(state.image(), cluster_id, features);
          const auto level = features.find(kVersionFeature);
          if (state.image().cluster_id.empty() && level != features.end() && level->second.max >= kTieringLevel) {
            add_recovery_defaults(decision.records, context_at(now));
          }
          if (decision.reply) {
            add_min_insync_of_controller(decision.records, state.image(), config_);
            add_accepted_loss(decision.records, state.image(), quorum_ ? quorum_() : QuorumView{});
          }
          return decision;
        },
        std::move(done));
  }

  void stop() override {
    {
      MutexLock lock(mutex_);
      is_stopped_ = true;
    }
    machine_->stop();
    create_waiting();  // the stopped machine refuses them
  }

 private:
  struct Creation {
    std::shared_ptr<const CreateTopics> command;
    Done<CreateTopicsReply> done;
  };

  void create(Creation creation) {
    submit_growth_with(
        [this, command = creation.command](const ControllerState& state, machine::Now now) {
          using Decided = Decision<Result<CreateTopicsReply>>;
          if (awaits_restore(state.image()) || waits_for_deletion(state, *command, context_at(now))) {
            return Decided{.records = {}, .reply = Errc::would_block, .also = {}};
          }
          Decision<CreateTopicsReply> decision = decide(state.image(), *command, context_at(now, &state));
          return Decided{std::move(decision.records), std::move(decision.reply), std::move(decision.also)};
        },
        Done<CreateTopicsReply>([this, creation](Result<CreateTopicsReply> reply) {
          if (reply || reply.error().code != Errc::would_block) return creation.done(std::move(reply));
          if (Status waits = put_off(creation); !waits) creation.done(std::move(waits).error());
        }));
  }
  // The next heartbeat or tick tries the creation again.
  Status put_off(const Creation& creation) {
    MutexLock lock(mutex_);
    if (is_stopped_) return Errc::shutting_down;
    if (waiting_.size() >= kLimits.commands_max) return Errc::overloaded;
    waiting_.push_back(creation);
    return ok();
  }
  bool is_held() const REQUIRES(mutex_) { return !is_stopped_ && clock_.now() < held_until_; }
  void unless_held(std::function<void()> submission) {
    {
      MutexLock lock(mutex_);
      if (is_held() && held_.size() < kLimits.commands_max) return held_.push_back(std::move(submission));
    }
    submission();
  }
  void create_waiting() {
    std::vector<Creation> waiting;
    std::vector<std::function<void()>> held;
    {
      MutexLock lock(mutex_);
      if (is_held()) return;
      waiting.swap(waiting_);
      held.swap(held_);
    }
    for (Creation& creation : waiting) create(std::move(creation));
    for (const std::function<void()>& submission : held) submission();
  }

  DecisionContext context_at(machine::Now now, const ControllerState* state = nullptr) const {
    return {.config = config_,
            .new_uuid = new_uuid_,
            .now = now,
            .quorum = quorum_,
            .pressures = state == nullptr ? nullptr : &state->balancer.pressures,
            .index = state == nullptr ? nullptr : &state->index};
  }
  // Passes the arguments that the command's decide() takes.
  template <class Command>
  auto decision_of(Command command) const {
    return [this, command = std::move(command)](const ControllerState& state, machine::Now now) {
      [[maybe_unused]] const DecisionContext context = context_at(now, &state);
      if constexpr (requires { decide(state, command, context); }) {
        return decide(state, command, context);
      } else if constexpr (requires { decide(state.image(), command, context); }) {
        return decide(state.image(), command, context);
      } else {
        return decide(state.image(), command);
      }
    };
  }
  template <class Command, class Reply>
  void submit(Command command, Done<Reply> done) {
    submit_with(decision_of(std::move(command)), std::move(done));
  }
  // Refuses commands that add metadata while the disk is short of space. The rest is for necessary writes.
  template <class Command, class Reply>
  void submit_growth(Command command, Done<Reply> done) {
    submit_growth_with(decision_of(std::move(command)), std::move(done));
  }
  template <class Decide, class Reply>
  void submit_growth_with(Decide decide_on, Done<Reply> done) {
    submit_with(
        [this, decide_on = std::move(decide_on)](const ControllerState& state, machine::Now now) {
          auto decision = decide_on(state, now);
          const bool is_refused = !decision.records.empty() && is_short_of_space_ && is_short_of_space_();
          if (is_refused) return Decision<Result<Reply>>{.records = {}, .reply = kNoSpace, .also = {}};
          return Decision<Result<Reply>>{.records = std::move(decision.records),
                                         .reply = std::move(decision.reply),
                                         .also = std::move(decision.also)};
        },
        std::move(done));
  }
  // If the reply is itself a Result, the caller gets it without a second Result around it.
  template <class Decide, class Reply>
  void submit_with(Decide decide_on, Done<Reply> done) {
    using Decided = decltype(std::invoke_result_t<Decide&, const ControllerState&, machine::Now>::reply);
    if constexpr (std::is_same_v<Decided, Reply>) {
      machine_->submit(std::move(decide_on), std::move(done));
    } else {
      machine_->submit(std::move(decide_on), [done = std::move(done)](Result<Decided> answer) {
        if (answer) {
          done(std::move(*answer));
        } else {
          done(std::move(answer).error());
        }
      });
    }
  }

  const BrokerConfigView config_;
  const std::function<Uuid()> new_uuid_;
  const std::function<QuorumView()> quorum_;
  const std::function<bool()> is_short_of_space_;
  const Clock& clock_;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::vector<Creation> waiting_ GUARDED_BY(mutex_);  // for brokers to learn of a deletion
  TimePoint held_until_ GUARDED_BY(mutex_) = TimePoint::min();
  std::vector<std::function<void()>> held_ GUARDED_BY(mutex_);
  std::unique_ptr<machine::Runner<ControllerState>> machine_;
};

}  // namespace

std::unique_ptr<LocalController> LocalController::start(ControllerOptions options) {
  return std::make_unique<MachineController>(std::move(options));
}

}  // namespace millrace::metadata
