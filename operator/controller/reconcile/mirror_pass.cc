#include "operator/controller/reconcile/mirror_pass.h"

#include <nlohmann/json.hpp>

#include "broker/kafka_client/error_words.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/mirror_api.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/observe/observe.h"
#include "operator/controller/reconcile/mirror_promotion.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/mirrors/mirror_properties.h"
#include "operator/plan/mirrors/mirror_settings.h"

namespace millrace::controller {
namespace {

using protocol::MirrorAction;

class MirrorPass {
 public:
  using Next = Result<std::chrono::milliseconds>;

  MirrorPass(const MirrorPassContext& context, const api::KafkaMirror& mirror, MirrorMemory::Facts& memory)
      : context_(context),
        kube_(context.kube),
        cluster_(context.cluster),
        mirror_(mirror),
        memory_(memory),
        object_(mirror.object),
        promotion_(mirror, memory.promotion, context.clock) {
    status_.mirror_name = mirror.mirror;
    if (object_.has({"status", "paused"})) status_.paused = object_.json()["status"]["paused"] == true;
  }

  Next keep() {
    if (cluster_.state == plan::ClusterState::absent || cluster_.state == plan::ClusterState::deleting) {
      return tell(waiting("ClusterNotFound", mirror_.cluster.to_string() + " does not exist"), plan::kResync);
    }
    if (cluster_.is_invalid) return wait_for_cluster({Errc::connection_refused, cluster_.trouble});
    const std::string refusal = plan::why_mirror_is_refused(mirror_, cluster_.mirror_namespaces, cluster_.prefixes);
    const Status listed = look();
    if (!refusal.empty()) {
      if (is_ours() && !cluster_.is_paused) TRY(set_paused(true));
      return tell(stalled("NamespaceNotAllowed", refusal), kRefresh);
    }
    if (!listed) return wait_for_cluster(listed.error());
    if (report_ && !is_ours() && !may_adopt()) {
      const std::string owner = report_->owner.empty() ? "an administrator" : "KafkaMirror " + report_->owner;
      return tell(stalled("MirrorNameTaken", "mirror " + mirror_.mirror + " belongs to " + owner), plan::kResync);
    }
    promotion_.settle(report_ ? &*report_ : nullptr);
    if (cluster_.is_paused) {
      return tell(
          waiting("ClusterPaused", "the mirror stays as it is while annotation " + std::string(desired::kPaused) +
                                       " of KafkaCluster " + mirror_.cluster.name + " is true"),
          kRefresh);
    }
    return converge();
  }

  Next end() {
    if (!object_.has_finalizer(kFinalizer)) return plan::kResync;
    TRY_ASSIGN(const bool is_uninstalled, is_kind_going(kube_, "kafkamirrors.millrace.dev"));
    const Result<bool> is_going = is_cluster_going(kube_, mirror_.cluster);
    if (is_uninstalled || (is_going && *is_going)) return let_go();
    const Status ended = cluster_.is_paused ? Status(Error{Errc::in_use, "the cluster is paused"}) : end_mirror();
    if (ended) return let_go();
    const Timestamp deleted_ms = kube::time_of(object_.text_at({"metadata", "deletionTimestamp"})).value_or(0);
    if (context_.clock.wall_ms() - deleted_ms < kDeletionMsMax) return kRetry;
    note(true, "MirrorLeft", "mirror " + mirror_.mirror + " is left as it is: " + ended.error().to_string());
    return let_go();
  }

 private:
  static constexpr std::string_view kFinalizer = "millrace.dev/mirror";
  static constexpr std::chrono::milliseconds kRetry{1'000};
  static constexpr std::chrono::milliseconds kRefresh{10'000};
  static constexpr Timestamp kDeletionMsMax = 60'000;

  static plan::Condition waiting(const char* reason, const std::string& message) {
    return {std::string(plan::kReady), plan::ConditionStatus::no, reason, plan::mirror_message({message})};
  }
  static plan::Condition stalled(const char* reason, const std::string& message) {
    return {std::string(plan::kReady), plan::ConditionStatus::no, reason, plan::mirror_message({message}), true};
  }
  bool is_ours() const { return report_ && report_->owner == mirror_.owner(); }
  // A tenant adopts only what an earlier KafkaMirror of a tenant has left.
  bool may_adopt() const { return report_->owner.empty() && (!mirror_.is_tenant() || !used_prefixes().empty()); }

  Next converge() {
    // A put waits for the source, which is probably lost if a promotion is forced.
    const bool is_urgent = is_ours() && promotion_.is_due() && mirror_.promotion->force;
    if (is_ours() && mirror_.paused) TRY(set_paused(true));
    if (!is_urgent && (is_ours() || !mirror_.paused)) TRY(put());
    if (is_ours()) TRY(set_paused(mirror_.paused || has_outdated_prefixes()));
    if (promotion_.is_due() && is_ours() && has_outdated_prefixes()) {
      promotion_.fail("the mirror does not have the current prefixes of its namespace");
    } else if (promotion_.is_due() && is_ours()) {
      if (!plan::is_starting(*report_)) TRY(promote());
    } else if (promotion_.is_due() && (trouble_ || mirror_.paused)) {
      promotion_.fail("the mirror has not been created or adopted");
    }
    if (promotion_.is_due()) return tell(trouble_.value_or(*promotion_.obstacle()), kRetry);
    if (trouble_) return tell(*trouble_, trouble_->needs_user ? kRefresh : kRetry);
    if (const auto obstacle = promotion_.obstacle()) return tell(*obstacle, kRefresh);
    if (!is_ours() && mirror_.paused) {
      return tell({std::string(plan::kReady), plan::ConditionStatus::yes, "Paused", "the mirror has not been created"},
                  plan::kResync);
    }
    if (!is_ours()) return tell(waiting("Starting", "the brokers do not report the mirror yet"), kRetry);
    const plan::Condition ready = plan::mirror_readiness(*report_, mirror_.paused);
    return tell(ready, has_changed_ || ready.reason == "Starting" ? kRetry : kRefresh);
  }

  Status promote() {
    if (promotion_.begin()) TRY(record());
    promotion_.ask(*kafka_, *report_);
    if (!promotion_.is_due()) look_again();
    return ok();
  }

  Status look() {
    if (cluster_.state != plan::ClusterState::reachable) return Error{Errc::connection_refused, cluster_.trouble};
    if (!kafka_) {
      TRY_ASSIGN(kafka_, context_.clients.of(mirror_.cluster, cluster_.bootstrap));
    }
    TRY_ASSIGN(std::vector<plan::MirrorReport> all, context_.views.list(*kafka_, mirror_.cluster));
    report_.reset();
    for (plan::MirrorReport& one : all) {
      if (one.name == mirror_.mirror) report_ = std::move(one);
    }
    return ok();
  }

  void look_again() {
    has_changed_ = true;
    static_cast<void>(look());  // the next pass follows soon
  }

  // Errors: invalid_config, policy_violation for any other refusal, timed_out, and those of admin::Client.
  Status call(MirrorAction action, protocol::ManageMirrorsRequest request = {}) {
    request.action = static_cast<int8_t>(action);
    request.name = mirror_.mirror;
    request.owner = mirror_.owner();
    TRY_ASSIGN(const protocol::ManageMirrorsResponse response, kafka_->manage_mirrors(request));
    for (const std::string& warning : response.warnings) note(true, "BrokerWarning", warning);
    const auto code = static_cast<protocol::ErrorCode>(response.error_code);
    if (code == protocol::ErrorCode::none) return ok();
    return Error{code == protocol::ErrorCode::invalid_config      ? Errc::invalid_config
                 : code == protocol::ErrorCode::request_timed_out ? Errc::timed_out
                 : code == protocol::ErrorCode::not_controller    ? Errc::not_controller
                                                                  : Errc::policy_violation,
                 admin::words_of(response.error_code, response.error_message)};
  }

  // Returns nothing, and sets trouble_, if the Secret is missing or the operator may not read it.
  Result<std::optional<desired::SecretData>> read(const std::optional<api::MirrorSecretRef>& reference) {
    if (!reference) return std::optional(desired::SecretData());
    const Result<std::optional<kube::Object>> secret = find_secret(kube_, mirror_.name_space, reference->name);
    if (secret && *secret) return std::optional(desired::data_of(**secret));
    if (!secret && secret.error().code != Errc::permission_denied) return secret.error();
    trouble_ = secret ? stalled("SecretNotFound",
                                "there is no Secret " + reference->name + " in namespace " + mirror_.name_space)
                      : stalled("SecretNotReadable", secret.error().to_string());
    return std::optional<desired::SecretData>();
  }

  // Gives the brokers the properties and settings if they may lack them. Sets trouble_ if that fails.
  Status put() {
    const Result<ConfigValues> properties = plan::mirror_properties(mirror_, cluster_.prefixes);
    if (!properties) {
      trouble_ = stalled("InvalidSpec", properties.error().context);
      return ok();
    }
    TRY_ASSIGN(const std::optional<desired::SecretData> secret, read(mirror_.source.secret_ref));
    TRY_ASSIGN(const std::optional<desired::SecretData> ca_secret, read(mirror_.source.ca_secret_ref));
    if (!secret || !ca_secret) return ok();
    const Result<ConfigValues> settings =
        plan::mirror_settings(mirror_.source, *secret, *ca_secret, mirror_.is_tenant());
    if (!settings) {
      const bool lacks_key = settings.error().code == Errc::not_found;
      trouble_ = stalled(lacks_key ? "SecretKeyNotFound" : "InvalidClientSettings", settings.error().context);
      return ok();
    }
    if (memory_.properties == *properties && memory_.settings == *settings) {
      if (!memory_.refusal && is_ours() && !report_->lacks_settings) return ok();
      if (memory_.refusal && context_.clock.now() < memory_.retry_at) {
        trouble_ = memory_.refusal;
        return ok();
      }
    }
    if (!object_.has_finalizer(kFinalizer)) {
      TRY_ASSIGN(object_, kube_.update(object_.with_finalizer(kFinalizer)));
    }
    send(*properties, *settings);
    return ok();
  }

  void send(const ConfigValues& properties, const ConfigValues& settings) {
    protocol::ManageMirrorsRequest request;
    for (const auto& [name, value] : properties) request.properties.push_back({.name = name, .value = value});
    for (const auto& [name, value] : settings) request.settings.push_back({.name = name, .value = value});
    const bool has_new_settings = !memory_.properties.empty() && memory_.settings != settings;
    const TimePoint began = context_.clock.now();
    const Status done = call(MirrorAction::put, std::move(request));
    memory_.properties = properties;
    memory_.settings = settings;
    memory_.refusal.reset();
    if (!done) {
      const Error& error = done.error();
      trouble_ = error.code == Errc::timed_out        ? waiting("SourceUnreachable", error.context)
                 : admin::is_unreachable(error.code)  ? waiting("WaitingForCluster", error.to_string())
                 : error.code == Errc::invalid_config ? stalled("InvalidSpec", error.context)
                                                      : stalled("KafkaRefused", error.context);
      memory_.refusal = trouble_;
      // Sources that do not answer must leave the threads time for the other mirrors.
      const TimePoint now = context_.clock.now();
      memory_.retry_at = now + (now - began) + kRefresh / 2;
      return;
    }
    if (!report_) {
      note(false, "Created", "created mirror " + mirror_.mirror);
      status_.paused = false;
    } else if (has_new_settings || plan::properties_of(*report_) != properties) {
      note(false, "Updated", "mirror " + mirror_.mirror + " has new properties or client settings");
    }
    look_again();
  }

  std::vector<std::string> used_prefixes() const {
    return split_list(plan::mirror_property(plan::properties_of(*report_), protocol::mirror_property::kTenantPrefixes));
  }
  bool has_outdated_prefixes() const {
    return mirror_.is_tenant() && report_ && used_prefixes() != api::prefixes_of(cluster_.prefixes, mirror_.name_space);
  }

  // Resumes only a pause of this resource, or of an earlier one with its name.
  Status set_paused(bool is_wanted) {
    const bool rests = report_->state == protocol::mirror_state::kPaused;
    const bool has_nothing_to_copy =
        report_->state == protocol::mirror_state::kPromoted || report_->state == protocol::mirror_state::kIdle;
    if (status_.paused == is_wanted && (!is_wanted || rests || has_nothing_to_copy)) return ok();
    if (is_wanted && status_.paused != true) {
      status_.paused = true;
      TRY(record());
    }
    if (const Status done = call(is_wanted ? MirrorAction::pause : MirrorAction::resume); !done) {
      trouble_ = waiting("WaitingForCluster", done.error().to_string());
      return ok();
    }
    if (is_wanted != rests) note(false, is_wanted ? "Paused" : "Resumed", "mirror " + mirror_.mirror);
    status_.paused = is_wanted;
    look_again();
    return ok();
  }

  Status end_mirror() {
    if (const Status listed = look(); !listed) return listed.error().code == Errc::unsupported_version ? ok() : listed;
    if (!is_ours()) return ok();
    Status removed = call(MirrorAction::remove);
    if (removed) note(false, "Deleted", "removed mirror " + mirror_.mirror + "; its topics are kept");
    if (removed || removed.error().code != Errc::policy_violation) return removed;
    protocol::ManageMirrorsRequest release;
    release.force = true;  // gives up the ownership, so that the command can change or delete the mirror
    TRY(call(MirrorAction::pause, std::move(release)));
    note(true, "Retained",
         "mirror " + mirror_.mirror +
             " is paused and kept, because its promotion is not complete. Topics that are not promoted stay read-only. "
             "To continue, create the KafkaMirror again, or use `millrace mirror`");
    return ok();
  }

  Next let_go() {
    TRY(kube_.update(object_.without_finalizer(kFinalizer)));
    return plan::kResync;
  }

  void note(bool is_warning, const std::string& reason, const std::string& message) {
    write_event(kube_, object_, {is_warning, reason, plan::mirror_message({message})}, context_.clock.wall_ms());
  }

  // Writes what must survive a crash during the next call.
  Status record() {
    status_.promotion = promotion_.status();
    kube::Json status = object_.json().value("status", kube::Json::object());
    const kube::Json fields = api::to_json(status_);
    for (const char* const name : {"mirrorName", "paused", "promotion"}) {
      if (fields.contains(name)) status[name] = fields[name];
    }
    TRY_ASSIGN(object_, write_status(kube_, object_, std::move(status)));
    return ok();
  }

  Next wait_for_cluster(const Error& error) {
    if (error.code == Errc::unsupported_version) {
      return tell(waiting("FeatureLevelTooLow", error.context + ". Upgrade the brokers of KafkaCluster " +
                                                    mirror_.cluster.name +
                                                    ", and run: millrace cluster set-feature millrace.version 10"),
                  kRefresh);
    }
    return tell(
        waiting("WaitingForCluster", "KafkaCluster " + mirror_.cluster.name + " does not answer yet: " + error.context),
        2 * kRetry);
  }

  Next tell(plan::Condition ready, std::chrono::milliseconds next) {
    plan::Plan plan{.conditions = {std::move(ready)}};
    std::optional<plan::Condition> warning = is_ours() ? plan::mirror_warning(*report_) : std::nullopt;
    if (!warning) warning = promotion_.warning();
    if (warning) plan.conditions.push_back(*std::move(warning));
    if (is_ours()) plan::add_mirror_facts(*report_, status_);
    status_.promotion = promotion_.status();
    const Timestamp now = context_.clock.wall_ms();
    TRY(write_status(kube_, object_, composed_status(object_, api::to_json(status_), plan, now)));
    if (const std::optional<plan::Note> news = promotion_.news()) write_event(kube_, object_, *news, now);
    for (const plan::Condition& condition : plan.conditions) {
      const kube::Json* const before = object_.condition(condition.type);
      const bool is_good = condition.type == plan::kReady && condition.status == plan::ConditionStatus::yes;
      const bool is_routine = condition.reason == "Starting" || condition.reason == "WaitingForCluster";
      if (is_good || is_routine || (before != nullptr && before->value("reason", "") == condition.reason)) continue;
      write_event(kube_, object_, {condition.reason != "Promoting", condition.reason, condition.message}, now);
    }
    return next;
  }

  const MirrorPassContext& context_;
  kube::Client& kube_;
  const ClusterView& cluster_;
  const api::KafkaMirror& mirror_;
  MirrorMemory::Facts& memory_;
  kube::Object object_;  // with the writes of this pass
  MirrorPromotion promotion_;
  api::KafkaMirrorStatus status_;
  LentKafka kafka_;
  std::optional<plan::MirrorReport> report_;
  std::optional<plan::Condition> trouble_;  // why the brokers do not have the specification
  bool has_changed_ = false;
};

}  // namespace

Result<std::chrono::milliseconds> reconcile_mirror(const MirrorPassContext& context, const api::KafkaMirror& mirror) {
  MirrorMemory::Facts memory = context.memory.of(mirror.object);
  MirrorPass pass(context, mirror, memory);
  MirrorPass::Next next = mirror.is_deleting ? pass.end() : pass.keep();
  context.memory.keep(mirror.object.key(), std::move(memory));
  return next;
}

}  // namespace millrace::controller
