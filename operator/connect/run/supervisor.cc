#include "operator/connect/run/supervisor.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "broker/base/backoff.h"
#include "operator/connect/names.h"
#include "operator/connect/run/group_runner.h"
#include "operator/connect/run/record.h"
#include "operator/controller/logger.h"

namespace millrace::kafka_connect {

Supervisor::Supervisor(Context context) : context_(std::move(context)) {}

Result<std::unique_ptr<Supervisor>> Supervisor::start(Context context, std::vector<std::string> name_spaces) {
  std::unique_ptr<Supervisor> supervisor(new Supervisor(std::move(context)));
  if (name_spaces.empty()) name_spaces.emplace_back();
  for (const std::string& name_space : name_spaces) TRY(supervisor->watch_name_space(name_space));
  supervisor->thread_ = std::thread([self = supervisor.get()] { self->run(); });
  return supervisor;
}

Supervisor::~Supervisor() {
  stop_.set();
  alarm_.ring();
  if (thread_.joinable()) thread_.join();
  for (auto& [key, runner] : runners_) runner->stop();
}

Status Supervisor::watch_name_space(const std::string& name_space) {
  for (const std::string kind : {"KafkaConnect", "Pod", "KafkaConnector"}) {
    Watched& watched = watches_.emplace_back();
    watched.kind = kind;
    watched.name_space = name_space;
    Status begun = watch(watched);
    if (begun) continue;
    watches_.pop_back();
    if (begun.error().code != Errc::not_found && begun.error().code != Errc::permission_denied) return begun;
    controller::kLog.warn("ignoring " + kind + "s until the next start", {{"why", begun.error().to_string()}});
    break;
  }
  return ok();
}

Result<std::vector<kube::Object>> Supervisor::forget_deleted(const Watched& watched) {
  const std::vector<kube::Object> known = inventory_.list(watched.kind, watched.name_space);
  TRY_ASSIGN(std::vector<kube::Object> listed, context_.kube.list(watched.kind, watched.name_space, {}));
  std::set<std::string> uids;
  for (const kube::Object& object : listed) uids.insert(object.uid());
  for (const kube::Object& object : known) {
    if (!uids.contains(object.uid())) on_event({kube::Change::deleted, object});
  }
  return listed;
}

// A pass must know all rivals of a resource, which a watch reports only one by one. So a list comes first. The watch
// does not report what was deleted before it began, which takes a second list.
Status Supervisor::watch(Watched& watched) {
  const bool is_pod = watched.kind == "Pod";
  bool has_objects = false;
  watched.watch.reset();
  if (!is_pod) {
    TRY_ASSIGN(const std::vector<kube::Object> listed, forget_deleted(watched));
    for (const kube::Object& object : listed) on_event({kube::Change::added, object});
    has_objects = !listed.empty();
  }
  const auto handler = [this, &watched](const kube::WatchEvent& event) {
    if (event.change != kube::Change::lost) return on_event(event);
    watched.is_lost = true;
    alarm_.ring();
  };
  watched.is_lost = false;
  TRY_ASSIGN(watched.watch,
             context_.kube.watch({watched.kind, watched.name_space, is_pod ? kConnectLabel : ""}, handler));
  if (has_objects) TRY(forget_deleted(watched));
  return ok();
}

void Supervisor::on_event(const kube::WatchEvent& event) {
  const kube::Object& object = event.object;
  kube::ObjectKey connect = object.kind() == "KafkaConnector" ? api::connect_of(object) : object.key();
  if (object.kind() == "Pod") {
    connect = {"KafkaConnect", object.name_space(), object.label(kConnectLabel)};
    if (connect.name.empty()) return;
  } else if (event.change == kube::Change::deleted) {
    if (inventory_.erase(object)) context_.statuses.forget(object.key());
  } else {
    context_.statuses.note(object);
    if (!inventory_.put(object)) return;
  }
  {
    const MutexLock lock(mutex_);
    changed_.insert(connect);
  }
  alarm_.ring();
}

std::string Supervisor::why_not_ready() const {
  for (const Watched& watched : watches_) {
    if (watched.is_lost) return "the watch of " + watched.kind + " was lost and is being restarted";
  }
  return {};
}

void Supervisor::run() {
  constexpr std::chrono::milliseconds kRoundPause{100};
  Backoff backoff(kRoundPause, kPollInterval);
  while (!stop_.is_set()) {
    bool is_pending = false;
    for (Watched& watched : watches_) {
      if (!watched.is_lost || stop_.is_set()) continue;
      const Status again = watch(watched);
      if (again) continue;
      controller::kLog.warn("cannot restart watch", {{"kind", watched.kind}, {"error", again.error().to_string()}});
      watched.is_lost = is_pending = true;
    }
    is_pending = keep_runners() || is_pending;
    if (!is_pending) backoff.reset();
    const Duration next = reconcile_orphans();
    if (!stop_.wait(kRoundPause)) alarm_.wait(is_pending ? std::min(next, backoff.next()) : next);
  }
}

bool Supervisor::keep_runners() {
  std::set<kube::ObjectKey> changed;
  {
    const MutexLock lock(mutex_);
    changed.swap(changed_);
  }
  bool is_pending = false;
  std::erase_if(runners_, [](const auto& one) { return one.second->has_stopped(); });
  for (auto& [key, runner] : runners_) {
    const std::optional<kube::Object> connect = inventory_.find(key);
    if (!connect || connect->is_deleting() || connect->uid() != runner->uid()) {
      runner->stop();
      is_pending = true;
    } else if (changed.contains(key)) {
      runner->wake();
    }
  }
  // Groups that have run before get their threads first.
  std::vector<kube::Object> connects = inventory_.list("KafkaConnect", "");
  std::partition(connects.begin(), connects.end(), [](const kube::Object& one) {
    return one.has({"status", "groupId"});
  });
  for (const kube::Object& connect : connects) {
    if (connect.is_deleting() || runners_.contains(connect.key())) continue;
    std::string why = "one operator runs at most " + std::to_string(kGroupsMax) + " KafkaConnects";
    try {
      if (runners_.size() < kGroupsMax) {
        runners_.emplace(connect.key(), std::make_unique<GroupRunner>(context_, inventory_, connect));
        continue;
      }
    } catch (const std::system_error&) {
      why = "the operator cannot start another thread";
    }
    if (!record_refusal(context_.kube, connect, stalled("TooManyGroups", why), context_.clock.wall_ms()))
      is_pending = true;
  }
  return is_pending;
}

Duration Supervisor::reconcile_orphans() {
  Duration next = kPollInterval;
  for (const kube::Object& connector : inventory_.list("KafkaConnector", "")) {
    const kube::ObjectKey key = api::connect_of(connector);
    if (runners_.contains(key)) continue;
    const std::optional<kube::Object> connect = inventory_.find(key);
    const Situation situation{
        .outage = connect && !connect->is_deleting()
                      ? waiting("WaitingForWorkers", "KafkaConnect " + key.name + " is unavailable: see its status")
                      : waiting("ConnectNotFound", key.to_string() + " does not exist"),
        .now = context_.clock.now(),
        .now_ms = context_.clock.wall_ms()};
    next = std::min(
        next, reconcile_connectors({context_, inventory_, situation, Redactor(), stop_}, {Declared::from(connector)}));
  }
  return next;
}

}  // namespace millrace::kafka_connect
