#include "broker/schemas/host/service.h"

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/records/field_codec.h"
#include "broker/schemas/api/call.h"
#include "broker/security/authorizer.h"

namespace millrace::schemas {
namespace {

using metadata::decode_value;
using metadata::encode_value;

constexpr Duration kShortPatience = std::chrono::milliseconds(500);  // if the request can do without the leader
constexpr Duration kForwardTimeout = std::chrono::seconds(15);

RestResponse unavailable(const Error& why) {
  return refusal(Code::no_leader, "The schema registry is unavailable: " + why.context);
}

Result<Bytes> without_body(const Status& status) { return status ? Result<Bytes>(Bytes()) : status.error(); }

Forwarded forwarded_for(RestRequest request, const server::RequestContext& client, const security::Authorizer* acls) {
  const server::ConnectionInfo& connection = *client.connection;
  Forwarded forwarded{std::move(request), connection.principal, connection.peer.host, connection.listener,
                      *client.client_id};
  if (acls != nullptr && !acls->settings().super_users.contains(connection.principal.user)) {
    forwarded.principal.acl_rule =
        acls->settings().is_open_without_acls ? AclRule::open_without_acls : AclRule::closed_without_acls;
  }
  return forwarded;
}

std::vector<Key> versions_of_long_checks(const Store& store) {
  constexpr size_t kLongCheckVersions = 200, kListedMax = 10'000;
  const Route route;
  const security::Access access;
  const Call call{route, access, store};
  std::vector<Key> found;
  for (const auto& [subject, versions] : store.subjects()) {
    if (versions.size() < kLongCheckVersions || !call.level(subject).ends_with("_TRANSITIVE")) continue;
    for (const auto& [number, version] : versions) {
      if (!version.is_deleted && found.size() < kListedMax) found.push_back({Key::Kind::schema, subject, number});
    }
  }
  return found;
}

}  // namespace

Service::Service(const Context& context)
    : copy(context, [this](Position from) { return read(std::move(from)); }),
      leader(context, copy),
      turns(*context.loop, *context.services->clock),
      context_(context) {}

std::optional<BrokerId> Service::find_leader() const {
  const metadata::ImagePointer image = context_.services->images->load();
  const metadata::TopicImage* const topic = image->find_topic(metadata::kSchemasTopic);
  if (topic == nullptr) return std::nullopt;
  return topic->partitions.empty() ? kNoBroker : topic->partitions.front().leader;
}

void Service::drop_calls_to_former_leaders() {
  const std::optional<BrokerId> current = find_leader();
  for (const auto& [number, call] : calls_) {
    if (call.first != current) call.second(Error{Errc::not_leader, "it no longer leads _schemas"});
  }
}

Task<Done> Service::prepare_checks() {
  constexpr Duration kLookEvery = std::chrono::seconds(1), kPrepareEvery = std::chrono::minutes(1);
  for (;;) {
    co_await context_.sleep(kLookEvery);
    if (!copy.is_loaded() || find_leader() != context_.services->broker->self) continue;
    const std::vector<Key> keys = versions_of_long_checks(copy.store());
    int64_t steps_left = 2 * kComparisonStepsMax;
    for (const Key& key : keys) {
      co_await turns.acquire("");
      const TimePoint began = context_.now();
      if (const Version* const version = copy.store().find(key.subject, key.version))
        copy.parsed().prepare(*version->entry, steps_left);
      turns.release(context_.now() - began);
    }
    co_await context_.sleep(kPrepareEvery);
  }
}

Task<Result<Bytes>> Service::ask(std::optional<BrokerId> to, Step step, Bytes body, Duration timeout) {
  const BrokerId broker = to ? *to : context_.controller();
  if (broker == kNoBroker) co_return Error{Errc::not_leader, to ? "_schemas has no leader" : "there is no controller"};
  Result<Bytes> response = Bytes();
  if (broker == context_.services->broker->self) {
    Task<Result<Bytes>> taking = take_step(step, std::move(body));
    response = co_await taking;
    if (!response) response.error().context = response.error().to_string();
  } else {
    Completion<Result<Bytes>> answer;
    const uint64_t number = ++last_call_;
    if (to) calls_[number] = {broker, answer.callback(*context_.loop)};
    context_.call_broker(broker, step, std::move(body), timeout, answer.callback(*context_.loop));
    response = co_await answer;
    calls_.erase(number);
  }
  if (!response) response.error().context.insert(0, "broker " + std::to_string(broker.value()) + ": ");
  co_return response;
}

Task<Result<Chunk>> Service::read(Position from) {
  const std::optional<BrokerId> to = find_leader();
  if (to == context_.services->broker->self) co_return co_await leader.read(from);
  Task<Result<Bytes>> asking = ask(to, to ? Step::read : Step::check_absence, encode_value(from), kStepTimeout);
  CO_TRY_ASSIGN(const Bytes response, co_await asking);
  if (to) co_return decode_value<Chunk>(response.view());
  co_return Chunk{.restarts = !from.log.empty(), .is_last = true, .is_current = context_.services->knows_leaders()};
}

Task<Status> Service::catch_up_for_certain(Step confirmation, TimePoint deadline) {
  while (const std::optional<BrokerId> to = find_leader()) {
    Task<Result<Bytes>> asking = ask(to, confirmation, Bytes(), kStepTimeout);
    const Result<Bytes> confirmed = co_await asking;
    if (confirmed) break;
    if (context_.now() >= deadline) co_return confirmed.error();
    co_await context_.sleep(kRetryPause);
  }
  Status caught_up = co_await copy.catch_up(deadline);
  co_return caught_up;
}

Task<Service::Answer> Service::answer(const RestRequest& request, const Route& route,
                                      const server::RequestContext& client) {
  const server::ConnectionInfo& connection = *client.connection;
  const security::Access access(*context_.services, client);
  Progress progress;
  for (uint64_t restarts = copy.restarts();;) {
    const TimePoint deadline = context_.now() + kPatience;
    co_await turns.acquire(party_of(connection.principal, connection.peer.host));
    const TimePoint began = context_.now();
    if (began > deadline || restarts != copy.restarts()) {
      turns.release({});
      if (began > deadline) co_return Answer{refusal(Code::too_many_requests, "Earlier requests take too long.")};
      const Status caught_up = co_await copy.catch_up(deadline);
      if (!caught_up) co_return Answer{unavailable(caught_up.error())};
      restarts = copy.restarts();
      progress = {.steps_left = progress.steps_left};
      continue;
    }
    Call call{route, access, copy.store(), &copy.parsed(), request.body, context_.store_bytes_max, true};
    call.user = connection.principal.user;
    call.progress = std::move(progress);
    Result<std::string> result = route.handler(call);
    turns.release(context_.now() - began);
    progress = std::move(call.progress);
    if (call.is_paused) continue;
    Answer found{.writes = result ? !call.records.empty() : result.error().code == Errc::would_block,
                 .is_guess = call.is_guess,
                 .lacks_version = !result && (call.code == Code::no_subject || call.code == Code::no_version)};
    found.is_of_other_context = call.is_of_other_context;
    found.response = call.response_for(std::move(result));
    co_return found;
  }
}

Task<RestResponse> Service::serve(RestRequest request, server::RequestContext client) {
  const Route route = route_of(request);
  const auto patience = [this] { return context_.now() + kPatience; };
  Answer known;
  if (route.may_be_stale()) {
    if (route.freshness == Freshness::by_id && copy.is_loaded()) {
      known = co_await answer(request, route, client);
      if (known.response.status == 200 && !known.is_guess && !known.is_of_other_context)
        co_return std::move(known.response);
    }
    Step confirmation = Step::confirm;
    const Status tried = co_await copy.catch_up(context_.now() + kShortPatience);
    if (copy.is_loaded()) {
      known = co_await answer(request, route, client);
      const int32_t status = known.response.status;
      // The ID may also belong to a new schema of another context.
      const bool is_doubtful =
          known.is_guess && (!tried || copy.store().highest_ids().size() > 1 || route.freshness == Freshness::lasting);
      if (status != 403 && status != 404 && !is_doubtful) co_return std::move(known.response);
      if (status == 200) confirmation = Step::confirm_if_writable;
    }
    const Status certain = co_await catch_up_for_certain(confirmation, patience() - kShortPatience);
    if (!certain) co_return unavailable(certain.error());
    known = co_await answer(request, route, client);
    co_return std::move(known.response);
  }

  TimePoint deadline = patience();
  const Status caught_up = co_await copy.catch_up(deadline);
  if (!caught_up) co_return unavailable(caught_up.error());
  const Duration left = deadline - context_.now();  // The wait for a turn does not count.
  known = co_await answer(request, route, client);
  deadline = context_.now() + left;
  const int32_t status = known.response.status;
  if (known.lacks_version || known.is_guess ||
      (route.freshness == Freshness::change && !known.writes && status != 403 && status != 429)) {
    const Status certain = co_await catch_up_for_certain(Step::confirm_if_writable, deadline);
    if (!certain) co_return unavailable(certain.error());
    known = co_await answer(request, route, client);
  }
  if (!known.writes) co_return std::move(known.response);
  Task<RestResponse> forwarding = forward(std::move(request), client, deadline);
  known.response = co_await forwarding;
  co_return std::move(known.response);
}

Task<RestResponse> Service::forward(RestRequest request, server::RequestContext client, TimePoint deadline) {
  const bool deletes = request.method == "DELETE";
  const Bytes body = encode_value(forwarded_for(std::move(request), client, context_.services->authorizer));
  std::optional<RestResponse> uncertain;  // of an attempt that may still take effect
  for (;;) {
    const std::optional<BrokerId> to = find_leader();
    Task<Result<Bytes>> asking = ask(to, to ? Step::change : Step::create_topic, to ? body : Bytes(), kForwardTimeout);
    const Result<Bytes> response = co_await asking;
    Outcome outcome;
    if (!to || to == kNoBroker) {
      outcome = {unavailable(response ? Error{Errc::timed_out, "_schemas is being created"} : response.error()), true};
    } else if (Result<Outcome> decoded = response ? decode_value<Outcome>(response->view()) : response.error()) {
      outcome = *std::move(decoded);
    } else {
      outcome.response =
          refusal(Code::forwarding, "The change may or may not have taken effect: " + decoded.error().context);
    }
    if (outcome.response.status == 200 && deletes) co_await spread_deletion();
    // A second deletion of the latest version would delete another one. All other changes can be repeated.
    const bool repeats = outcome.is_untried || (outcome.response.status == 500 && !deletes);
    if (!repeats) co_return std::move(outcome.response);
    if (!outcome.is_untried) uncertain = outcome.response;
    if (context_.now() >= deadline) co_return uncertain.value_or(outcome.response);
    co_await context_.sleep(kRetryPause);
  }
}

// Brokers serve known IDs without asking the leader. One that misses this call notices the deletion at its next read.
Task<Done> Service::spread_deletion() {
  const metadata::ImagePointer image = context_.services->images->load();
  std::vector<Completion<Result<Bytes>>> answers;
  for (const auto& [id, broker] : image->brokers) {
    if (!broker.fenced)
      context_.call_broker(id, Step::catch_up, Bytes(), kShortPatience,
                           answers.emplace_back().callback(*context_.loop));
  }
  for (Completion<Result<Bytes>>& answer : answers) {
    [[maybe_unused]] const Result<Bytes> told = co_await answer;
  }
  co_return {};
}

Task<Status> Service::ask_local_controller(Step step) {
  if (awaits_restore(*context_.services->images->load()))
    co_return Error{Errc::not_leader, "the cluster is being restored"};
  Completion<Status> answer;
  const std::function<void(Status)> done = answer.callback(*context_.loop);
  context_.create_topic(step == Step::check_absence, done);
  const io::TimerId timer = context_.loop->run_after(kStepTimeout, [done] { done(Errc::timed_out); });
  Status created = co_await answer;
  context_.loop->cancel(timer);
  // The controller looks for the topic before it looks for a similar name and for enough brokers.
  const bool is_absent = created || created.error().code == Errc::invalid_topic ||
                         created.error().code == Errc::invalid_replication_factor;
  if (step == Step::check_absence && is_absent) co_return ok();
  co_return created;
}

Task<Result<Bytes>> Service::take_step(Step step, Bytes body) {
  Status outcome = Errc::unsupported_version;
  if (step == Step::read) {
    CO_TRY_ASSIGN(const Position from, decode_value<Position>(body.view()));
    CO_TRY_ASSIGN(const Chunk chunk, co_await leader.read(from));
    co_return encode_value(chunk);
  } else if (step == Step::change) {
    CO_TRY_ASSIGN(Forwarded forwarded, decode_value<Forwarded>(body.view()));
    Task<Outcome> changing = leader.change(std::move(forwarded));
    const Outcome changed = co_await changing;
    co_return encode_value(changed);
  } else if (step == Step::confirm || step == Step::confirm_if_writable) {
    outcome = co_await leader.confirm(step == Step::confirm_if_writable);
  } else if (step == Step::catch_up) {
    outcome = co_await copy.catch_up(context_.now() + kShortPatience);
  } else if (step == Step::check_absence || step == Step::create_topic) {
    outcome = co_await ask_local_controller(step);
  }
  co_return without_body(outcome);
}

}  // namespace millrace::schemas
