#include "broker/mirror/host/mirrors.h"

#include <algorithm>
#include <atomic>

#include "broker/base/mutex.h"
#include "broker/mirror/control/admin.h"
#include "broker/mirror/copy/agent.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::mirror {
namespace {

void add_status(const Response::MirrorStatus& status, MirrorMetrics& metrics) {
  namespace states = protocol::mirror_state;
  metrics.has_status = true;
  metrics.is_paused = status.state == states::kPaused;
  const bool copies = std::any_of(status.topics.begin(), status.topics.end(), [](const auto& topic) {
    return topic.state == states::kCopying || topic.state == states::kSwitching || topic.state == states::kReadOnly;
  });
  metrics.is_source_reachable = status.state != states::kUnreachable || !copies;
  if (status.state != states::kUnreachable) metrics.failing_tasks = static_cast<int64_t>(status.problems.size());
  metrics.lag_ms = std::max<int64_t>(status.lag_ms, 0);
  metrics.lag_records = std::max<int64_t>(status.lag_records, 0);
  for (const Response::TopicStatus& topic : status.topics) {
    metrics.halted_partitions += static_cast<int64_t>(topic.partitions.size());  // a list has only those
    metrics.skipped_topics += topic.state == states::kSkipped ? 1 : 0;
    metrics.records_at_source += std::clamp<int64_t>(topic.records_at_source, 0, INT32_MAX);
  }
}

}  // namespace

struct Mirrors::State {
  // Clients can use only some of the places, so that they cannot hold up the brokers.
  static constexpr size_t kCallsMax = 256, kCallsWithClientsMax = 128;

  // All that the loop uses. The tasks come last, because they refer to the rest.
  struct Parts {
    explicit Parts(const Context& context) : settings(context), agent(context, settings), admin(context, settings) {}
    SettingsStore settings;
    Agent agent;
    Admin admin;
    io::TaskSet calls;
  };

  explicit State(Context given) : context(std::move(given)) {}

  // Null once stopped.
  Parts* parts() {
    if (!own_parts && !is_stopped) own_parts = std::make_unique<Parts>(context);
    return is_stopped ? nullptr : own_parts.get();
  }

  template <class T>
  void call(size_t calls_max, std::function<Task<Result<T>>(Parts&)> start, std::function<void(Result<T>)> done) {
    uint64_t number = 0;
    {
      const MutexLock lock(mutex);
      if (!is_stopped && refusals.size() < calls_max)
        refusals[number = ++last_call] = [done] { done(Errc::shutting_down); };
    }
    if (number == 0) return done(is_stopped ? Errc::shutting_down : Errc::overloaded);
    context.loop->post([this, number, start = std::move(start), done = std::move(done)] {
      if (Parts* const found = parts()) found->calls.add(answer<T>(number, start(*found), done));
      if (own_parts && !own_parts->settings.is_empty()) keep_ticking();
    });
  }

  template <class T>
  Task<Done> answer(uint64_t number, Task<Result<T>> task, std::function<void(Result<T>)> done) {
    constexpr Duration kCallMax = std::chrono::seconds(24);  // the client's broker waits for 30 s
    std::optional<Result<T>> result = co_await within(*context.loop, kCallMax, std::move(task));
    if (!result) result.emplace(Error{Errc::timed_out, "the source or a broker answers too slowly"});
    if (take_call(number)) done(*std::move(result));
    co_return {};
  }

  bool take_call(uint64_t number) {
    const MutexLock lock(mutex);
    return refusals.erase(number) != 0;
  }

  void refresh() {
    Parts* const found = parts();
    if (found == nullptr) return;
    const metadata::ImagePointer image = context.image();
    found->settings.maintain(*image);
    found->agent.apply(*image);
    found->admin.apply(*image);
    found->calls.running();
    if (!mirrors_of(*image).by_name.empty() || !found->settings.is_empty()) return keep_ticking();
    const MutexLock lock(mutex);
    metrics.clear();
  }

  // No image tells that this broker has become the controller, or has opened a log at last.
  void keep_ticking() {
    if (std::exchange(is_ticking, true)) return;
    context.loop->run_after(std::chrono::milliseconds(500), [this] {
      is_ticking = false;
      refresh();
      if (Parts* const found = parts(); found != nullptr && ++ticks % 2 == 0) measure(*found);
    });
  }

  void measure(const Parts& from) {
    std::vector<MirrorMetrics> all;
    for (const auto& [name, bytes] : from.agent.copied_bytes()) all.push_back({name, bytes});
    for (const Response::MirrorStatus& status : from.admin.statuses()) {
      for (MirrorMetrics& one : all) {
        if (one.name == status.name) add_status(status, one);
      }
    }
    const MutexLock lock(mutex);
    metrics = std::move(all);
  }

  const Context context;
  std::atomic<bool> is_stopped{false}, is_refresh_posted{false};
  mutable Mutex mutex;  // a leaf lock
  uint64_t last_call GUARDED_BY(mutex) = 0;
  std::map<uint64_t, std::function<void()>> refusals GUARDED_BY(mutex);  // for the unanswered calls
  std::vector<MirrorMetrics> metrics GUARDED_BY(mutex);

  // Used on the loop.
  bool is_ticking = false;
  uint64_t ticks = 0;
  std::unique_ptr<Parts> own_parts;
};

Mirrors::Mirrors(Context context) : state_(std::make_unique<State>(std::move(context))) {}

Mirrors::~Mirrors() = default;

void Mirrors::apply(const metadata::ClusterImage& image) {
  if (image.mirrors == nullptr || state_->is_refresh_posted.exchange(true)) return;
  state_->context.loop->post([state = state_.get()] {
    state->is_refresh_posted = false;
    state->refresh();
  });
}

void Mirrors::stop() {
  std::map<uint64_t, std::function<void()>> refusals;
  {
    const MutexLock lock(state_->mutex);
    state_->is_stopped = true;
    refusals.swap(state_->refusals);
  }
  for (const auto& each : refusals) each.second();
  state_->context.loop->post([state = state_.get()] { state->own_parts.reset(); });
}

void Mirrors::take_step(int8_t step, Bytes body, std::function<void(Result<Bytes>)> done) {
  state_->call<Bytes>(
      State::kCallsMax,
      [step, body = std::move(body)](State::Parts& parts) {
        return parts.agent.take_step(static_cast<Step>(step), body);
      },
      std::move(done));
}

void Mirrors::manage(Request request, std::string listener, std::function<void(Result<Response>)> done) {
  state_->call<Response>(
      State::kCallsWithClientsMax,
      [request = std::move(request), listener = std::move(listener)](State::Parts& parts) {
        return parts.admin.serve(request, listener);
      },
      std::move(done));
}

std::vector<MirrorMetrics> Mirrors::metrics() const {
  const MutexLock lock(state_->mutex);
  return state_->metrics;
}

}  // namespace millrace::mirror
