// CopyChecks: what clients see of the mirrors.
#include "tests/sim/cluster.h"
#include "tests/sim/group_truth.h"
#include "tests/sim/mirror/copy_checks.h"

#include "broker/protocol/hash.h"
#include "broker/protocol/messages/describe_share_group_offsets.h"
#include "broker/protocol/messages/offset_fetch.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {

void CopyChecks::start() {
  running_.push_back(watch_status(first_));
  running_.push_back(watch_status(second_));
  running_.push_back(watch_offsets());
  running_.push_back(try_to_write());
}

bool CopyChecks::has_accident(const std::string& topic, const std::string& problem) const {
  const auto says = [&](const char* words) { return problem.find(words) != std::string::npos; };
  if (says("delete.retention.ms") || says("its tombstone"))
    return topic == "latest" && !cluster_.topic(topic).keeps_tombstones;
  if (says("deleted")) return topic.find('-') != std::string::npos || topic == "refused";  // numbered ones
  return says("checksum") && (cluster_.scope().has_bit_rot || cluster_.scope().has_disk_errors);
}

CopyChecks::Work CopyChecks::watch_status(Site& site) {
  World& world = site.world();
  while (true) {
    co_await io::after(*world.timers, some_ms(world, 300, 1500));
    if (find_mirror(site.image(), kMirrorName) == nullptr) continue;
    auto describing = site.manage(protocol::MirrorAction::describe);
    const auto response = co_await describing;
    std::string& problems = problems_[&site] = refusal_in(response);
    if (!problems.empty()) continue;
    protocol::ManageMirrorsRequest resumption;
    resumption.truncates = true;
    for (const std::string& problem : response->mirrors.at(0).problems) problems += problem + "; ";
    for (const auto& topic : response->mirrors[0].topics) {
      if (!topic.problem.empty()) problems += topic.name + " is " + topic.state + ": " + topic.problem + "; ";
      if (topic.state != protocol::mirror_state::kHalted) continue;
      if (!has_accident(topic.name, topic.problem))
        world.trace.violation("a copy halts only after an accident", topic.name + ": " + topic.problem);
      if (topic.problem.find("--truncate") != std::string::npos) resumption.topic_names.push_back(topic.name);
    }
    if (resumption.topic_names.empty()) continue;
    world.trace.count("mirror: resumptions after lost tombstones");
    auto resuming = site.manage(protocol::MirrorAction::resume, resumption);
    const auto resumed = co_await resuming;
    world.trace.line("an administrator resumes " + resumption.topic_names[0] + "; " + refusal_in(resumed));
  }
}

CopyChecks::Work CopyChecks::watch_offsets() {
  World& world = second_.world();
  PatientClient& client = second_.new_client("offsets");
  const std::string offsets(metadata::kOffsetsTopic);
  protocol::OffsetFetchRequest request;
  while (true) {
    co_await client.pause(some_ms(world, 20, 200));
    const bool is_orders = world.random.chance(2);
    request.group_id = is_orders ? "orders" : "audit";
    request.topics->clear();
    request.topics->push_back({.name = "paid", .partition_indexes = {0, 1}});
    request.topics->push_back({.name = is_orders ? "plain" : "pair", .partition_indexes = {0}});
    const Place home{offsets, protocol::coordinator_partition(request.group_id, cluster_.topic(offsets).partitions)};
    const auto response = co_await client.call(second_.leader_of(home).id(), kFetchOffsetsVersion, request);
    if (!response || response->error_code != 0) continue;
    auto checking = client.between_steps([&] {
      look();
      for (const auto& topic : response->topics) {
        for (const auto& one : topic.partitions) {
          if (one.error_code == 0)
            check_offset({request.group_id, {topic.name, one.partition_index}}, one.committed_offset);
        }
      }
    });
    co_await checking;
  }
}

void CopyChecks::check_offset(const GroupPlace& place, int64_t offset) {
  Trace& trace = cluster_.world().trace;
  if (std::exchange(offsets_[place], offset) == offset || offset == -1) return;
  trace.count("mirror: copied offsets checked");
  const std::string words =
      "group " + place.first + " is at offset " + std::to_string(offset) + " of " + to_string(place.second);
  if (!groups_.may_have_passed(place.first, place.second, offset))
    trace.violation("a group has reached a copied offset at the source", words);
  if (offset > ends_[place.second])
    trace.violation("no copied offset is beyond the copy",
                    words + ", which ends at " + std::to_string(ends_[place.second]));
}

CopyChecks::Work CopyChecks::try_to_write() {
  World& world = second_.world();
  PatientClient& client = second_.new_client("intruder");
  const Place place{"plain", 0};
  while (true) {
    co_await client.pause(some_ms(world, 50, 400));
    protocol::RecordBatchBuilder builder;
    builder.add(world.clock.wall_ms(), std::nullopt, as_bytes("stray"));
    protocol::ProduceRequest request;
    request.transactional_id = std::nullopt;
    request.acks = 1;
    request.topic_data.push_back(
        {.name = place.first, .partition_data = {{.index = place.second, .records = builder.build()}}});
    const auto response = co_await client.call(second_.leader_of(place).id(), kProduceVersion, request);
    if (response && response->responses.at(0).partition_responses.at(0).error_code == 0)
      world.trace.violation("a copy accepts no write", to_string(place));
  }
}

io::Task<std::optional<std::map<Place, int64_t>>> CopyChecks::queue_starts(Site& site, PatientClient& client,
                                                                           std::string group) {
  const std::string offsets(metadata::kOffsetsTopic);
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = group;
  request.groups.back().topics.reset();
  const Place home{offsets, protocol::coordinator_partition(group, cluster_.topic(offsets).partitions)};
  const auto response = co_await client.call(site.leader_of(home).id(), 1, request);
  if (!response || response->groups.at(0).error_code != 0) co_return std::nullopt;
  std::map<Place, int64_t> starts;
  for (const auto& topic : response->groups[0].topics) {
    for (const auto& one : topic.partitions) starts[{topic.topic_name, one.partition_index}] = one.start_offset;
  }
  co_return starts;
}

CopyChecks::Work CopyChecks::compare_queues(std::vector<std::string> groups) {
  PatientClient &here = first_.new_client("queues"), &there = second_.new_client("queues");
  while (!groups.empty()) {
    co_await here.pause();
    auto asking = queue_starts(first_, here, groups.back());
    const auto original = co_await asking;
    auto asking_again = queue_starts(second_, there, groups.back());
    const auto copy = co_await asking_again;
    unequal_queue_ = "group " + groups.back() + "; " + problems_[&second_];
    if (!original || copy != original) continue;
    cluster_.world().trace.count("mirror: start offsets of share groups compared", copy->size());
    groups.pop_back();
  }
  unequal_queue_.clear();
  co_return {};
}

}  // namespace millrace::sim
