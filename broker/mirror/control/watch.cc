#include "broker/mirror/control/watch.h"

#include <algorithm>
#include <list>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::mirror {
namespace {

int64_t rate_limit_of(const Mirror* mirror) {
  if (mirror == nullptr) return 0;
  const auto found = mirror->properties.find(protocol::mirror_property::kBytesPerSecond);
  return found == mirror->properties.end() ? 0 : parse_number<int64_t>(found->second).value_or(0);
}

void note_skips(Watch& watch, const Uuid& topic, const std::map<PartitionIndex, PartitionReport>& reports) {
  int64_t offsets = 0;
  std::string example;
  for (const auto& [index, report] : reports) {
    if (report.skipped == 0) continue;
    offsets += report.skipped;
    example = "from offset " + text_of(report.skipped_from) + " of partition " + std::to_string(index.value());
  }
  if (offsets == 0) return;
  watch.new_notes[topic] = "The source deleted " + std::to_string(offsets) +
                           " offsets before they were copied, such as those " + example + ".";
}

}  // namespace

const PartitionReport* Survey::find(const Uuid& topic, PartitionIndex partition) const {
  const auto of_topic = topics.find(topic);
  if (of_topic == topics.end()) return nullptr;
  const auto found = of_topic->second.find(partition);
  return found == of_topic->second.end() ? nullptr : &found->second;
}

Task<std::set<std::string_view>> select_names(const Context& context, std::vector<std::string_view> names,
                                              bool is_tenant, std::function<bool(std::string_view)> selects) {
  constexpr Duration kTurn = std::chrono::milliseconds(5);
  constexpr int kPauseFactor = 9;
  std::set<std::string_view> selected;
  TimePoint began = context.clock->now();
  for (const std::string_view name : names) {
    if (selects(name)) selected.insert(name);
    const Duration worked = context.clock->now() - began;
    if (!is_tenant || worked < kTurn) continue;
    co_await context.sleep(kPauseFactor * worked);
    began = context.clock->now();
  }
  co_return selected;
}

Task<std::set<std::string_view>> selected_topics(const Context& context, const Spec& spec, const SourceView& view) {
  std::vector<std::string_view> names;
  for (const auto& each : view.topics) names.emplace_back(each.first);
  return select_names(context, std::move(names), spec.tenant_prefixes.has_value(),
                      [&spec](std::string_view name) { return spec.has_topic(name); });
}

Task<std::set<std::string_view>> selected_groups(const Context& context, const Spec& spec,
                                                 std::vector<std::string_view> names) {
  return select_names(context, std::move(names), spec.tenant_prefixes.has_value(),
                      [&spec](std::string_view name) { return spec.has_group(name); });
}

Task<Status> Watch::prepare(Source& source) {
  CO_TRY_ASSIGN(AccessPointer access, co_await settings.access(name));
  source.use(std::move(access));
  source.follow_rights_of(name);
  co_return ok();
}

Task<SurveyPointer> Watch::survey() {
  const metadata::ImagePointer image = context.image();
  std::map<BrokerId, Throughput> leaders;
  for (const MirroredTopic* const entry : topics_of(*image, name)) {
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    if (topic == nullptr || (entry->stage == Stage::promoted && !entry->ends.empty() &&
                             !is_watched(*image, *entry, context.clock->wall_ms())))
      continue;
    for (const metadata::PartitionImage& partition : topic->partitions) {
      if (partition.leader != kNoBroker) leaders[partition.leader] = throughputs[partition.leader];
    }
  }
  std::list<std::pair<BrokerId, Task<Result<SurveyResponse>>>> calls;
  for (const auto& share : share_rate(rate_limit_of(find_mirror(*image, name)), leaders)) {
    const SurveyRequest request{name, share.second};
    calls.emplace_back(share.first,
                       context.call<SurveyResponse>(share.first, Step::survey, metadata::encode_value(request)));
  }
  auto found = std::make_shared<Survey>();
  for (auto& call : calls) {
    Result<SurveyResponse> response = co_await call.second;
    if (!response) continue;
    leaders[call.first] = response->throughput;
    for (auto& reports : response->topics) {
      note_skips(*this, reports.first, reports.second);
      const metadata::TopicImage* const topic = image->find_topic(reports.first);
      for (auto& report : reports.second) {
        const metadata::PartitionImage* const partition =
            topic == nullptr ? nullptr : image->find_partition(topic->name, report.first);
        if (partition != nullptr && partition->leader == call.first &&
            partition->leader_epoch == report.second.leader_epoch)
          found->topics[reports.first][report.first] = std::move(report.second);
      }
    }
  }
  throughputs = std::move(leaders);
  last_survey = found;
  co_return last_survey;
}

void Watch::note(const std::string& task, const Status& outcome) {
  // Another task, or another controller, was faster.
  if (!outcome && (outcome.error().code == Errc::conflict || outcome.error().code == Errc::not_controller)) return;
  if (outcome) {
    problems.erase(task);
    return;
  }
  const std::string problem = task + ": " + message_of(outcome.error());
  if (std::exchange(problems[task], problem) != problem)
    kLog.warn("a task of a mirror has failed", {{"mirror", name}, {"why", problem}});
}

bool is_watched(const metadata::ClusterImage& image, const MirroredTopic& entry, Timestamp now_ms) {
  return image.find_topic(entry.id) != nullptr &&
         (entry.stage == Stage::copying ||
          (entry.stage == Stage::promoted && now_ms - entry.promoted_ms < kWatchedAfterPromotionMs));
}

void add_note(MirroredTopic& entry, std::string note) {
  constexpr size_t kNotesMax = 8;
  if (entry.notes.size() >= kNotesMax) entry.notes.erase(entry.notes.begin());
  entry.notes.push_back(std::move(note));
}

std::string name_of(const Watch& watch, ProducerId producer) {
  if (producer == kNoProducerId) return "a producer without idempotence";
  const std::string name = "producer " + std::to_string(producer.value());
  const auto found = watch.transactional_ids.find(producer);
  return found == watch.transactional_ids.end() ? name : name + " with transactional.id " + printable(found->second);
}

std::map<BrokerId, int64_t> share_rate(int64_t bytes_per_second, const std::map<BrokerId, Throughput>& brokers) {
  std::map<BrokerId, int64_t> shares;
  if (brokers.empty()) return shares;
  const int64_t equal = bytes_per_second / static_cast<int64_t>(brokers.size());
  const auto limited =
      std::count_if(brokers.begin(), brokers.end(), [](const auto& each) { return each.second.is_limited; });
  int64_t left = bytes_per_second;
  for (const auto& [id, throughput] : brokers) {
    if (throughput.is_limited) continue;
    shares[id] = limited == 0 ? equal : std::clamp(throughput.bytes_per_second * 3 / 2, equal / 8, equal);
    left -= shares[id];
  }
  for (const auto& [id, throughput] : brokers) {
    if (throughput.is_limited) shares[id] = left / limited;
  }
  return shares;
}

Result<Selection> selection_of(const Request& request) {
  return Selection::parse(request.topic_names,
                          request.topic_pattern.empty() && request.topic_names.empty() ? ".*" : request.topic_pattern);
}

}  // namespace millrace::mirror
