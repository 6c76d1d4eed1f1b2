#include "broker/schemas/host/registry.h"

#include <algorithm>

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/records/field_codec.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/host/service.h"

namespace millrace::schemas {
namespace {

// Limits the calls that wait. The requests of deserializers have twice as much, and those of other brokers three times,
// so that other calls cannot starve them. Users with few and small calls get in even then.
constexpr size_t kWaitingCallsMax = 500, kWaitingBytesMax = size_t{32} << 20;
constexpr size_t kFewCalls = 10, kFewBytes = size_t{2} << 20;
constexpr Duration kProducerPatience = std::chrono::seconds(3);

Entries entries_with(const Store& store, const storage::SchemaTag& tag) {
  if (tag.id == storage::SchemaTag::kGuid) return store.with_guid(tag.guid);
  return tag.id > INT32_MAX ? Entries() : store.with_id(static_cast<int32_t>(tag.id));
}

bool has_record_subject(const Entry& entry, const std::string& prefix) {
  for (auto at = entry.uses.lower_bound({prefix, 0}); at != entry.uses.end() && at->first.starts_with(prefix); ++at) {
    const size_t name = std::hash<std::string_view>{}(at->first.substr(prefix.size()));
    if (std::binary_search(entry.record_names->begin(), entry.record_names->end(), name)) return true;
  }
  return false;
}

// Any context counts, because deserializers also look for a subject in all of them.
std::optional<bool> is_true_in(const Store& store, const Claim& claim) {
  std::optional<bool> otherwise = false;
  for (const Entry* entry : entries_with(store, claim.tag)) {
    const std::string subject = std::string(entry->context) + claim.subject;
    if (!claim.ends_in_record_name) {
      if (entry->is_used_by(subject) || entry->is_used_by(store.resolve(subject)) ||
          entry->is_used_by(store.resolve(claim.subject)))
        return true;
    } else if (!entry->record_names) {
      otherwise.reset();
    } else if (has_record_subject(*entry, subject)) {
      return true;
    }
  }
  return otherwise;
}

std::string party_of(const std::vector<Claim>& claims) { return claims.empty() ? "" : "/" + claims.front().subject; }

// A change counts for its user, and the other steps count for their kind.
std::string party_of(Step step, const Bytes& body) {
  if (step != Step::change) return "/" + std::to_string(static_cast<int>(step));
  const Forwarded forwarded = metadata::decode_value<Forwarded>(body.view()).value_or({});
  return schemas::party_of(forwarded.principal, forwarded.host);
}

}  // namespace

struct Registry::State {
  using Fail = std::function<void(const Error&)>;
  struct Waiting {
    Fail fail;
    size_t bytes = 0;
    std::string party;
  };
  struct Load {
    size_t calls = 0, bytes = 0;
  };

  explicit State(Context given) : context(std::move(given)) {}

  // Starts `work` on the loop, unless too many calls wait. Either its result reaches `done`, or an error `fail`.
  template <class T>
  void run(std::string party, size_t bytes, size_t share, std::function<Task<T>()> work, std::function<void(T)> done,
           const Fail& fail) {
    const Result<uint64_t> ticket = admit({fail, bytes, std::move(party)}, share);
    if (!ticket) return fail(ticket.error());
    context.loop->post([this, ticket = *ticket, work = std::move(work), done = std::move(done)] {
      if (!is_stopped) tasks.add(finish<T>(ticket, work(), done));
    });
  }
  template <class T>
  Task<Done> finish(uint64_t ticket, Task<T> work, std::function<void(T)> done) {
    // The frame stays until the next call, but the locals end here.
    Task<T> task = std::move(work);
    const std::function<void(T)> reply = std::exchange(done, nullptr);
    T result = co_await task;
    if (release(ticket)) reply(std::move(result));
    co_return {};
  }

  Result<uint64_t> admit(Waiting call, size_t share) {
    MutexLock lock(mutex);
    if (is_stopped) return Error{Errc::shutting_down, "The broker is stopping."};
    const auto known = loads.find(call.party);
    const Load own = known == loads.end() ? Load() : known->second;
    const size_t halves = own.calls < kFewCalls && own.bytes + call.bytes <= kFewBytes ? 7 : 2 * share;
    if (2 * waiting.size() >= halves * kWaitingCallsMax || 2 * (waiting_bytes + call.bytes) > halves * kWaitingBytesMax)
      return Error{Errc::overloaded, "Too many requests are waiting for the schema registry."};
    loads[call.party] = {own.calls + 1, own.bytes + call.bytes};
    waiting_bytes += call.bytes;
    waiting[++last_ticket] = std::move(call);
    return last_ticket;
  }
  bool release(uint64_t ticket) {  // false: stop() has answered the call
    MutexLock lock(mutex);
    const auto found = waiting.extract(ticket);
    if (!found) return false;
    waiting_bytes -= found.mapped().bytes;
    const auto load = loads.find(found.mapped().party);
    load->second = {load->second.calls - 1, load->second.bytes - found.mapped().bytes};
    if (load->second.calls == 0) loads.erase(load);
    return true;
  }

  std::optional<RestResponse> answer_at_once(const Route& route, const server::RequestContext& client) const {
    if (route.freshness != Freshness::by_id && route.freshness != Freshness::none) return std::nullopt;
    const security::Access access(*context.services, client);
    const metadata::ImagePointer image =
        route.freshness == Freshness::none ? context.services->images->load() : nullptr;
    MutexLock lock(service.copy.mutex());
    Call call{route, access, service.copy.store()};
    if (image != nullptr) call.cluster_id = image->cluster_id;
    Result<std::string> result = route.handler(call);
    const bool is_final = result && !call.is_guess && !call.is_of_other_context && service.copy.is_loaded();
    if (route.freshness == Freshness::by_id && !is_final) return std::nullopt;
    return call.response_for(std::move(result));
  }

  // Parses what the claims need, and returns whether all are true. Error: there was too much to parse at once.
  Result<bool> examine(const std::vector<Claim>& claims) {
    LocalCopy& copy = service.copy;
    int64_t steps_left = kComparisonStepsMax;
    for (const Claim& claim : claims) {
      for (const Entry* entry : entries_with(copy.store(), claim.tag)) {
        if (!claim.ends_in_record_name || (entry->record_names && !entry->record_names->empty())) continue;
        if (steps_left <= 0) return Error{Errc::overloaded, "it is parsing the schemas of the batch"};
        const Result<SchemaPointer> schema = copy.parsed().of(*entry, steps_left);
        std::vector<size_t> names;
        for (const std::string& name : schema ? (*schema)->record_names() : std::vector<std::string>())
          names.push_back(std::hash<std::string_view>{}(name));
        std::sort(names.begin(), names.end());
        MutexLock lock(copy.mutex());
        entry->record_names = std::move(names);
      }
    }
    return copy.is_loaded() && std::all_of(claims.begin(), claims.end(),
                                           [&](const Claim& one) { return is_true_in(copy.store(), one) == true; });
  }
  Task<Status> settle(std::vector<Claim> claims) {
    const TimePoint deadline = context.now() + kProducerPatience;
    Result<bool> holds = co_await examine_in_turn(claims);
    if (holds && *holds) co_return ok();
    CO_TRY(co_await service.copy.catch_up(deadline));
    holds = co_await examine_in_turn(claims);
    if (holds && *holds) co_return ok();
    CO_TRY(co_await service.catch_up_for_certain(Step::confirm, deadline));
    const uint64_t restarts = service.copy.restarts();
    CO_TRY(co_await examine_in_turn(claims));
    co_return restarts == service.copy.restarts() ? ok() : Error{Errc::timed_out, "it is loading _schemas"};
  }
  // Each topic counts as a user.
  Task<Result<bool>> examine_in_turn(const std::vector<Claim>& claims) {
    co_await service.turns.acquire(party_of(claims));
    const TimePoint began = context.now();
    Result<bool> holds = examine(claims);
    service.turns.release(context.now() - began);
    co_return holds;
  }

  // Whether a registration could be stored, as far as this broker knows. A mirror's copy is read-only by design.
  bool accepts_changes(size_t bytes) const {
    constexpr size_t kSmallSchemaBytes = 4096;
    const metadata::ImagePointer image = context.services->images->load();
    const metadata::TopicImage* const topic = image->find_topic(metadata::kSchemasTopic);
    if (topic == nullptr || topic->partitions.empty()) return true;
    if (mirror_role(*image, topic->id) != metadata::MirrorRole::none) return true;
    const metadata::PartitionImage& partition = topic->partitions.front();
    const int32_t min_insync = effective_min_insync(*image, *topic, *context.services->broker);
    return partition.isr.size() >= partition.in_sync_needed(min_insync) && !service.leader.has_failed_lately() &&
           bytes + kSmallSchemaBytes <= context.store_bytes_max;
  }

  void count(const RestResponse& response) {
    (response.status == 200 ? succeeded : response.status < 429 ? refused : failed).add();
  }

  const Context context;
  Service service{context};
  Counter succeeded, refused, failed, refused_batches;
  std::atomic<bool> is_stopped{false}, has_new_image{false};
  Mutex mutex;  // a leaf
  std::map<uint64_t, Waiting> waiting GUARDED_BY(mutex);
  std::map<std::string, Load> loads GUARDED_BY(mutex);  // by party
  size_t waiting_bytes GUARDED_BY(mutex) = 0;
  uint64_t last_ticket GUARDED_BY(mutex) = 0;
  io::TaskSet tasks;
};

Registry::Registry(Context context) : state_(std::make_unique<State>(std::move(context))) {}

Registry::~Registry() = default;

void Registry::start() {
  state_->context.loop->post([&state = *state_] {
    state.tasks.add(state.service.copy.follow());
    state.tasks.add(state.service.leader.complete_log());
    state.tasks.add(state.service.prepare_checks());
  });
}

void Registry::note_image() {
  state_->service.leader.wait_for_append();
  if (state_->has_new_image.exchange(true)) return;
  state_->context.loop->post([&state = *state_] {
    state.has_new_image = false;
    state.service.drop_calls_to_former_leaders();
  });
}

void Registry::stop() {
  std::map<uint64_t, State::Waiting> waiting;
  {
    MutexLock lock(state_->mutex);
    state_->is_stopped = true;
    waiting.swap(state_->waiting);
  }
  for (const auto& [ticket, call] : waiting) call.fail({Errc::shutting_down, "The broker is stopping."});
}

void Registry::serve(RestRequest request, const server::RequestContext& client,
                     std::function<void(RestResponse)> done) {
  State& state = *state_;
  const auto reply = [&state, done = std::move(done)](RestResponse response) {
    state.count(response);
    done(std::move(response));
  };
  const Route route = route_of(request);
  if (std::optional<RestResponse> response = state.answer_at_once(route, client)) return reply(*std::move(response));
  const size_t bytes = request.body.size();
  state.run<RestResponse>(
      party_of(client.connection->principal, client.connection->peer.host), bytes, route.may_be_stale() ? 2 : 1,
      [&state, request = std::move(request), client]() mutable {
        return state.service.serve(std::move(request), client);
      },
      reply,
      [reply](const Error& why) {
        reply(refusal(why.code == Errc::overloaded ? Code::too_many_requests : Code::no_leader, why.context));
      });
}

void Registry::take_step(int8_t step, Bytes body, std::function<void(Result<Bytes>)> done) {
  const auto work = [&state = *state_, step, body] { return state.service.take_step(static_cast<Step>(step), body); };
  state_->run<Result<Bytes>>(party_of(static_cast<Step>(step), body), body.size(), 3, work, done, done);
}

std::optional<bool> Registry::holds(const Claim& claim) const {
  const LocalCopy& copy = state_->service.copy;
  MutexLock lock(copy.mutex());
  return copy.is_loaded() ? is_true_in(copy.store(), claim) : std::nullopt;
}

void Registry::settle(std::vector<Claim> claims, std::function<void(Status)> done) {
  const size_t bytes = claims.size() * sizeof(Claim);
  std::string party = party_of(claims);
  state_->run<Status>(
      std::move(party), bytes, 1, [&state = *state_, claims = std::move(claims)] { return state.settle(claims); }, done,
      done);
}

void Registry::count_refused_batch() { state_->refused_batches.add(); }

RegistryMetrics Registry::metrics() const {
  const LocalCopy& copy = state_->service.copy;
  const size_t bytes = [&] {
    MutexLock lock(copy.mutex());
    return copy.store().bytes();
  }();
  const bool is_available = copy.is_available.value() == 1 && state_->accepts_changes(bytes);
  MutexLock lock(copy.mutex());
  return {.is_available = is_available,
          .schemas = copy.store().schema_count(),
          .subjects = copy.store().subjects().size(),
          .bytes = copy.store().bytes(),
          .bad_records = static_cast<uint64_t>(copy.bad_records.value()),
          .succeeded = state_->succeeded.value(),
          .refused = state_->refused.value(),
          .failed = state_->failed.value(),
          .changes = state_->service.leader.changes.value(),
          .refused_batches = state_->refused_batches.value()};
}

}  // namespace millrace::schemas
