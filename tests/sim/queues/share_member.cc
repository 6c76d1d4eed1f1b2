#include "tests/sim/queues/share_member.h"

#include "tests/sim/cluster.h"

namespace millrace::sim {
namespace {

using protocol::ErrorCode;

constexpr int16_t kShareHeartbeatVersion = 1;

}  // namespace

ShareMember::ShareMember(Cluster& cluster, Queue& queue, int number)
    : cluster_(cluster),
      queue_(queue),
      name_(queue.config.group + "-" + std::to_string(number)),
      client_(cluster.world(), name_) {
  for (const auto& node : cluster.nodes()) sessions_.emplace_back(cluster, queue, process_, node->id());
}

void ShareMember::start() {
  join();
  for (ShareSession& session : sessions_) session.start();
}

void ShareMember::lose(BrokerId broker, bool silently) {
  client_.lose(broker, silently);
  for (ShareSession& session : sessions_) session.lose(broker, silently);
}

void ShareMember::then(Duration after, void (ShareMember::*next)()) {
  cluster_.world().timers->run_after(after, [this, next] { (this->*next)(); });
}

void ShareMember::join() {
  process_ = {.member = name_ + "." + std::to_string(++lives_), .limits_records = cluster_.world().random.chance(2)};
  coordinator_ = cluster_.coordinator_of(queue_.config.group);
  epoch_ = 0;
  sends_topics_ = true;
  heartbeat();
}

void ShareMember::step() {
  auto& random = cluster_.world().random;
  for (auto& [place, leader] : process_.leaders) {
    if (random.chance(15)) leader = cluster_.broker_for(place);  // The metadata has become too old.
  }
  if (cluster_.is_healed() || !random.chance(30)) return heartbeat();
  if (random.chance(3)) {
    const protocol::ShareGroupHeartbeatRequest request{queue_.config.group, process_.member, -1};
    client_.call(coordinator_, kShareHeartbeatVersion, request, kPatience, [](const auto&) {});
  } else {
    const bool silently = random.chance(2);
    cluster_.world().trace.line(process_.member + (silently ? " vanishes" : " crashes"));
    for (ShareSession& session : sessions_) session.abandon(silently);
    client_.hang_up();
  }
  end();
}

void ShareMember::heartbeat() {
  protocol::ShareGroupHeartbeatRequest request{queue_.config.group, process_.member, epoch_};
  if (sends_topics_) request.subscribed_topic_names = queue_.config.topics;
  client_.call(coordinator_, kShareHeartbeatVersion, request, kPatience, [this](const auto& response) {
    if (!response) return fail(ErrorCode::network_exception);
    if (response->error_code != 0) return fail(static_cast<ErrorCode>(response->error_code));
    obey(*response);
  });
}

void ShareMember::obey(const protocol::ShareGroupHeartbeatResponse& response) {
  sends_topics_ = false;
  epoch_ = response.member_epoch;
  if (response.assignment) {
    process_.leaders.clear();
    std::string words = process_.member + " is assigned";
    for (const auto& topic : response.assignment->topic_partitions) {
      for (const int32_t index : topic.partitions) {
        const Place place{cluster_.image().find_topic(topic.topic_id)->name, index};
        process_.leaders[place] = cluster_.broker_for(place);
        words += " " + to_string(place);
      }
    }
    cluster_.world().trace.line(words);
  }
  then(std::chrono::milliseconds(response.heartbeat_interval_ms), &ShareMember::step);
}

void ShareMember::fail(ErrorCode error) {
  sends_topics_ = true;
  switch (error) {
    case ErrorCode::unknown_member_id:
    case ErrorCode::fenced_member_epoch:
      epoch_ = 0;
      process_.leaders.clear();
      break;
    case ErrorCode::network_exception:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
      coordinator_ = cluster_.coordinator_of(queue_.config.group);
      break;
    default:
      if (error == ErrorCode::group_id_not_found && cluster_.truth().histories(queue_.state.place()) > 0) return end();
      cluster_.world().trace.violation("share consumers get no fatal error",
                                       process_.member + " got error " + std::to_string(protocol::wire(error)));
  }
  then(cluster_.within(50, 150), &ShareMember::heartbeat);
}

void ShareMember::end() {
  process_ = {};
  then(cluster_.within(10, 2000), &ShareMember::join);
}

}  // namespace millrace::sim
