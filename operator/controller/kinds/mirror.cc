// A KafkaMirror defines one mirror, and pauses and promotes it. Invariants:
//
// - Each reconciliation reads the Secrets, because the operator does not watch them.
// - A missing Secret or a refused change leaves an existing mirror running, and does not hold up a promotion.
// - The mirror of a tenant is paused while the cluster does not admit it, or while it has outdated prefixes.
//   tenant_mirrors.h enforces that also if the KafkaMirror is invalid or gone.
// - It resumes only a mirror that it adopts, or a pause of its own, which status.paused records before the brokers
//   learn of it.
// - A deleted KafkaMirror removes its mirror if all topics are promoted, and otherwise pauses and releases it.

#include <nlohmann/json.hpp>

#include "broker/kafka_client/error_words.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/mirror_api.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/kinds/mirror_promotion.h"
#include "operator/controller/kinds/tenant_mirrors.h"
#include "operator/plan/mirrors/mirror_properties.h"
#include "operator/plan/mirrors/mirror_settings.h"

namespace millrace::controller {

namespace {

using plan::Plan;
using protocol::MirrorAction;

constexpr std::chrono::milliseconds kCheckMirror{1'000}, kRefreshMirror{10'000};
constexpr const char *kPut = "define the mirror", *kPause = "pause the mirror", *kResume = "resume the mirror",
                     *kPromote = "promote the mirror";

struct MirrorDefinition {
  ConfigValues properties;
  ConfigValues settings;
  friend bool operator==(const MirrorDefinition&, const MirrorDefinition&) = default;
};

// What must not be in the status. A new operator repeats the put, because the brokers never return the settings.
struct MirrorMemory {
  MirrorDefinition last_put;
  std::optional<plan::Condition> refusal;  // of that put
  TimePoint retry_at;
  PromotionMemory promotion;
};

struct MirrorObserved {
  std::string too_old;                       // why the brokers have no mirrors at all
  std::optional<plan::MirrorReport> report;  // of the mirror with this name, even if it has another owner
  MirrorDefinition wanted;
  std::optional<plan::Condition> trouble;  // why there is no definition
  MirrorMemory& memory;                    // Only steps change it.
  const Clock& clock;                      // for the steps
};

Result<desired::SecretData> read_mirror_secret(Pass& pass, const std::optional<api::MirrorSecretRef>& reference,
                                               std::optional<plan::Condition>& trouble) {
  if (!reference) return desired::SecretData();
  const std::string name_space = pass.object.name_space();
  const Result<std::optional<kube::Object>> secret = find_secret(pass.services.kube, name_space, reference->name);
  if (secret && *secret) return desired::data_of(**secret);
  if (!secret && secret.error().code != Errc::permission_denied) return secret.error();
  trouble =
      secret ? plan::stalled("SecretNotFound", "there is no Secret " + reference->name + " in namespace " + name_space)
             : plan::stalled("SecretNotReadable", secret.error().to_string());
  return desired::SecretData();
}

Result<MirrorObserved> observe_mirror(Pass& pass, const api::KafkaMirror& mirror) {
  MirrorObserved observed{.memory = pass.memory<MirrorMemory>(), .clock = pass.services.clock};
  const Result<admin::Client*> kafka = pass.connect();
  Result<std::vector<plan::MirrorReport>> all =
      kafka ? pass.services.mirrors.list(**kafka, mirror.cluster) : kafka.error();
  if (!all && all.error().code == Errc::unsupported_version) observed.too_old = all.error().to_string();
  if (!all && (!observed.too_old.empty() || (pass.refusal && !mirror.is_deleting))) return observed;
  TRY(all);
  observed.trouble = lack_of_room(mirror, *all);
  for (plan::MirrorReport& one : *all) {
    if (one.name == mirror.mirror) observed.report = std::move(one);
  }
  if (mirror.is_deleting || pass.refusal || observed.trouble) return observed;

  const Result<ConfigValues> properties = plan::mirror_properties(mirror, pass.cluster->spec->namespace_prefixes);
  if (!properties) {
    observed.trouble = plan::stalled("InvalidSpec", properties.error().context);
    return observed;
  }
  TRY_ASSIGN(const desired::SecretData secret, read_mirror_secret(pass, mirror.source.secret_ref, observed.trouble));
  TRY_ASSIGN(const desired::SecretData ca, read_mirror_secret(pass, mirror.source.ca_secret_ref, observed.trouble));
  const Result<ConfigValues> settings = plan::mirror_settings(mirror.source, secret, ca, mirror.is_tenant());
  if (settings) observed.wanted = {*properties, *settings};
  if (!settings && !observed.trouble) {
    const bool lacks_key = settings.error().code == Errc::not_found;
    observed.trouble =
        plan::stalled(lacks_key ? "SecretKeyNotFound" : "InvalidClientSettings", settings.error().context);
  }
  return observed;
}

// Errors: invalid_config, policy_violation for any other refusal, timed_out, and those of admin::Client.
Status manage(const plan::Clients& clients, const api::KafkaMirror& mirror, MirrorAction action,
              protocol::ManageMirrorsRequest request = {}) {
  request.action = static_cast<int8_t>(action);
  request.name = mirror.mirror;
  request.owner = mirror.owner();
  TRY_ASSIGN(const protocol::ManageMirrorsResponse response, clients.kafka->manage_mirrors(request));
  for (const std::string& warning : response.warnings) clients.plan->notes.push_back({true, "BrokerWarning", warning});
  const auto code = static_cast<protocol::ErrorCode>(response.error_code);
  if (code == protocol::ErrorCode::none) return ok();
  return Error{code == protocol::ErrorCode::invalid_config      ? Errc::invalid_config
               : code == protocol::ErrorCode::request_timed_out ? Errc::timed_out
               : code == protocol::ErrorCode::not_controller    ? Errc::not_controller
                                                                : Errc::policy_violation,
               admin::words_of(response.error_code, response.error_message)};
}

plan::Call put_mirror(const api::KafkaMirror& mirror, const MirrorObserved& observed) {
  return {kPut, [mirror, observed](const plan::Clients& clients, kube::Object&) {
            protocol::ManageMirrorsRequest request;
            for (const auto& [name, value] : observed.wanted.properties) request.properties.push_back({name, value});
            for (const auto& [name, value] : observed.wanted.settings) request.settings.push_back({name, value});
            const TimePoint began = observed.clock.now();
            Status done = manage(clients, mirror, MirrorAction::put, std::move(request));
            MirrorMemory& memory = observed.memory;
            memory.last_put = observed.wanted;
            memory.refusal.reset();
            if (done) return done;
            const Error& error = done.error();
            memory.refusal = error.code == Errc::timed_out       ? plan::waiting("SourceUnreachable", error.context)
                             : admin::is_unreachable(error.code) ? plan::waiting("WaitingForCluster", error.to_string())
                             : error.code == Errc::invalid_config ? plan::stalled("InvalidSpec", error.context)
                                                                  : plan::stalled("KafkaRefused", error.context);
            // Sources that do not answer must leave the threads time for the other mirrors.
            const TimePoint now = observed.clock.now();
            memory.retry_at = now + (now - began) + kRefreshMirror / 2;
            return done;
          }};
}

plan::Call end_mirror(const api::KafkaMirror& mirror) {
  return {"end the mirror", [mirror](const plan::Clients& clients, kube::Object&) {
            Status removed = manage(clients, mirror, MirrorAction::remove);
            if (removed)
              clients.plan->notes.push_back(
                  {false, "Deleted", "removed mirror " + mirror.mirror + "; its topics are kept"});
            if (removed || removed.error().code != Errc::policy_violation) return removed;
            clients.plan->notes.push_back(
                {true, "Retained",
                 "mirror " + mirror.mirror +
                     " is paused and kept, because its promotion is not complete. Topics that are not promoted stay "
                     "read-only. To continue, create the KafkaMirror again, or use `millrace mirror`"});
            protocol::ManageMirrorsRequest release;
            release.force = true;  // gives up the ownership, so that the command can change or delete the mirror
            return manage(clients, mirror, MirrorAction::pause, std::move(release));
          }};
}

class MirrorPlanner {
 public:
  MirrorPlanner(const Context& context, const api::KafkaMirror& mirror, const MirrorObserved& observed)
      : context_(context),
        mirror_(mirror),
        observed_(observed),
        report_(observed.report),
        promotion_(mirror, observed.memory.promotion, context.now_ms) {
    status_.mirror_name = mirror.mirror;
    if (mirror.object.has({"status", "paused"})) status_.paused = mirror.object.at({"status", "paused"}) == true;
  }

  Plan take() {
    if (mirror_.is_deleting && is_released()) return Plan{.steps = {end_mirror(mirror_)}};
    if (mirror_.is_deleting) return is_ours() ? Plan{.steps = {end_mirror(mirror_)}} : Plan();
    if (context_.refusal) return set_paused(true) ? std::move(plan_) : report(*context_.refusal, kRefreshMirror);
    if (!observed_.too_old.empty()) {
      return report(plan::waiting("FeatureLevelTooLow",
                                  observed_.too_old + ". Upgrade the brokers of KafkaCluster " + mirror_.cluster.name +
                                      ", and run: millrace cluster set-feature millrace.version 10"),
                    kRefreshMirror);
    }
    // A tenant adopts only what an earlier KafkaMirror of a tenant has left.
    if (report_ && !is_ours() && (!report_->owner.empty() || (mirror_.is_tenant() && used_prefixes().empty()))) {
      const std::string owner = report_->owner.empty() ? "an administrator" : "KafkaMirror " + report_->owner;
      return report(plan::stalled("MirrorNameTaken", "mirror " + mirror_.mirror + " belongs to " + owner),
                    plan::kResync);
    }
    if (!context_.tried.contains(kPromote)) promotion_.settle(report_ ? &*report_ : nullptr, context_.now);
    if (is_ours()) plan_.has_finalizer = true;
    if (((mirror_.paused || runs_with_lost_prefix()) && set_paused(true)) || put() ||
        set_paused(mirror_.paused || has_outdated_prefixes()) || promote())
      return std::move(plan_);

    if (promotion_.is_due()) return report(trouble_.value_or(*promotion_.obstacle()), kCheckMirror);
    if (trouble_) return report(*trouble_, trouble_->needs_user ? kRefreshMirror : kCheckMirror);
    if (const auto obstacle = promotion_.obstacle()) return report(*obstacle, kRefreshMirror);
    if (!is_ours() && mirror_.paused)
      return report(pause_without_ownership(), report_ ? kRefreshMirror : plan::kResync);
    if (!is_ours()) return report(plan::waiting("Starting", "the brokers do not report the mirror yet"), kCheckMirror);
    const plan::Condition ready = plan::mirror_readiness(*report_, mirror_.paused);
    return report(ready, !context_.tried.empty() || ready.reason == "Starting" ? kCheckMirror : kRefreshMirror);
  }

 private:
  bool is_ours() const { return report_ && report_->owner == mirror_.owner(); }
  std::vector<std::string> used_prefixes() const {
    return split_list(plan::mirror_property(plan::properties_of(*report_), protocol::mirror_property::kTenantPrefixes));
  }
  // Whether the cluster's reconciliation or the deletion of an earlier KafkaMirror has released this tenant's mirror.
  bool is_released() const {
    return mirror_.is_tenant() && report_ && report_->owner.empty() && !used_prefixes().empty();
  }
  // The cluster's reconciliation may pause such a mirror just before the put. A pause of its own makes it resume then.
  bool runs_with_lost_prefix() const {
    return is_ours() && report_->state != protocol::mirror_state::kPaused &&
           !why_mirror_must_pause(*report_, *context_.cluster->spec).empty();
  }
  bool has_outdated_prefixes() const {
    return mirror_.is_tenant() && report_ &&
           used_prefixes() != api::prefixes_of(context_.cluster->spec->namespace_prefixes, mirror_.name_space);
  }

  // A paused KafkaMirror neither creates nor adopts a mirror.
  plan::Condition pause_without_ownership() const {
    if (!report_) return plan::ready("Paused", "the mirror has not been created");
    const std::string words = "mirror " + mirror_.mirror + " has the state " + report_->state +
                              ", and this KafkaMirror adopts it when spec.paused is false";
    const bool rests =
        report_->state == protocol::mirror_state::kPaused || report_->state == protocol::mirror_state::kPromoted;
    return rests ? plan::ready("Paused", words) : plan::stalled("NotPaused", words);
  }

  // What must survive a crash during the next call.
  plan::Call record() {
    status_.promotion = promotion_.status();
    return record_status(api::to_json(status_));
  }

  // This and the next two functions return whether they have added steps.
  bool put() {
    // A put waits for the source, which is probably lost if a promotion is forced.
    const bool is_urgent = is_ours() && mirror_.promotion && mirror_.promotion->force &&
                           (promotion_.is_due() || context_.tried.contains(kPromote));
    if (is_urgent || (!is_ours() && mirror_.paused)) return false;
    const MirrorMemory& memory = observed_.memory;
    const bool is_known = memory.last_put == observed_.wanted;
    trouble_ = observed_.trouble ? observed_.trouble : is_known ? memory.refusal : std::nullopt;
    if (observed_.trouble || context_.tried.contains(kPut)) return false;
    if (is_known && (memory.refusal ? context_.now < memory.retry_at : is_ours() && !report_->lacks_settings))
      return false;
    plan_.has_finalizer = true;
    plan_.steps = {put_mirror(mirror_, observed_)};
    if (is_released() && status_.paused == false) {
      status_.paused = true;
      plan_.steps.emplace(plan_.steps.begin(), record());
    }
    if (!report_) {
      status_.paused = false;
      plan_.steps.emplace_back(record());
      plan_.notes = {{false, "Created", "created mirror " + mirror_.mirror}};
    } else if (plan::properties_of(*report_) != observed_.wanted.properties ||
               (!memory.last_put.properties.empty() && !is_known)) {
      plan_.notes = {{false, "Updated", "mirror " + mirror_.mirror + " has new properties or client settings"}};
    }
    return true;
  }

  bool set_paused(bool is_wanted) {
    if (!is_ours() || context_.has_done(is_wanted ? kPause : kResume)) return false;
    namespace state = protocol::mirror_state;
    const bool rests = report_->state == state::kPaused;
    const bool has_nothing_to_copy = report_->state == state::kPromoted || report_->state == state::kIdle;
    if (status_.paused == is_wanted && (!is_wanted || rests || has_nothing_to_copy)) return false;
    status_.paused = is_wanted;
    plan_.steps = {plan::Call{is_wanted ? kPause : kResume,
                              [mirror = mirror_, is_wanted](const plan::Clients& clients, kube::Object&) {
                                return manage(clients, mirror, is_wanted ? MirrorAction::pause : MirrorAction::resume);
                              }}};
    plan_.steps.emplace(is_wanted ? plan_.steps.begin() : plan_.steps.end(), record());
    if (is_wanted != rests) plan_.notes = {{false, is_wanted ? "Paused" : "Resumed", "mirror " + mirror_.mirror}};
    return true;
  }

  bool promote() {
    if (!promotion_.is_due() || context_.tried.contains(kPromote)) return false;
    if (is_ours() && has_outdated_prefixes())
      promotion_.fail("the mirror does not have the current prefixes of its namespace");
    if (!is_ours() && (trouble_ || mirror_.paused)) promotion_.fail("the mirror has not been created or adopted");
    if (!promotion_.is_due() || !is_ours() || plan::is_starting(*report_)) return false;
    const bool begins = promotion_.begin();
    plan_.steps = {plan::Call{kPromote,
                              [mirror = mirror_, observed = observed_, begins, recorded = record()](
                                  const plan::Clients& clients, kube::Object& object) -> Status {
                                PromotionMemory& memory = observed.memory.promotion;
                                if (begins) memory = PromotionMemory::begin(mirror.promotion->id, observed.clock.now());
                                TRY(recorded.make(clients, object));
                                memory = ask_for_promotion(*clients.kafka, mirror, *observed.report, observed.clock);
                                return ok();
                              }}};
    return true;
  }

  Plan report(const plan::Condition& ready, std::chrono::milliseconds next) {
    plan_.conditions = {ready};
    std::optional<plan::Condition> warning = is_ours() ? plan::mirror_warning(*report_) : std::nullopt;
    if (!warning) warning = promotion_.warning();
    if (!warning) warning = plan::credentials_warning(mirror_.source);
    if (warning) plan_.conditions.push_back(*std::move(warning));
    if (is_ours() || is_released()) plan::add_mirror_facts(*report_, status_);
    status_.promotion = promotion_.status();
    if (const std::optional<plan::Note> news = promotion_.news()) plan_.notes.push_back(*news);
    for (plan::Condition& one : plan_.conditions) {
      one.message = plan::mirror_message({one.message});
      const bool is_good = one.type == ready.type && one.status == plan::ConditionStatus::yes;
      if (!is_good && one.reason != "Starting" && one.reason != "WaitingForCluster")
        note_if_new(mirror_.object, one, plan_);
    }
    for (plan::Note& note : plan_.notes) note.is_warning = note.is_warning && note.reason != "Promoting";
    plan_.status = kube::Object(api::to_json(status_));
    plan_.check_again = next;
    return std::move(plan_);
  }

  const Context& context_;
  const api::KafkaMirror& mirror_;
  const MirrorObserved& observed_;
  const std::optional<plan::MirrorReport>& report_;
  MirrorPromotion promotion_;
  api::KafkaMirrorStatus status_;
  std::optional<plan::Condition> trouble_;  // why the brokers do not have the specification
  Plan plan_;
};

Result<Plan> plan_mirror(const Context& context, const api::KafkaMirror& mirror, const MirrorObserved& observed) {
  return MirrorPlanner(context, mirror, observed).take();
}

// It tells a promotion that the resource was created with from one that is requested later.
void initial_mirror_status(const kube::Object& object, kube::Json& status) {
  const Result<api::KafkaMirror> mirror = api::KafkaMirror::from(object);
  if (!mirror || status.contains("mirrorName")) return;
  const PromotionMemory none;
  api::KafkaMirrorStatus first;
  first.mirror_name = mirror->mirror;
  first.promotion = MirrorPromotion(*mirror, none, 0).status();
  status.update(api::to_json(first));
}

}  // namespace

Kind mirror_kind() {
  return {.name = "KafkaMirror",
          .priority = Priority::mirror,
          .noun = "mirror",
          .finalizer = "millrace.dev/mirror",
          .plan = observe_and_plan(observe_mirror, plan_mirror),
          .parent_of = api::cluster_of,
          .refusal =
              [](const api::KafkaCluster& cluster, const kube::Object& mirror) {
                const std::string why = plan::why_mirror_is_refused(mirror.name_space(), cluster);
                return why.empty() ? std::nullopt : std::optional(plan::stalled("NamespaceNotAllowed", why));
              },
          .initial_status = initial_mirror_status};
}

}  // namespace millrace::controller
