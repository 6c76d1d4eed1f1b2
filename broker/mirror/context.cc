#include "broker/mirror/context.h"

#include <algorithm>

#include "broker/base/backoff.h"
#include "broker/base/printable.h"

namespace millrace::mirror {

Task<Status> Context::change(metadata::ChangeMirrors command,
                             std::function<bool(const metadata::ClusterImage&)> is_applied) const {
  constexpr Duration kImageLagMax = std::chrono::seconds(5);
  Completion<Status> answer;
  change_metadata(std::move(command), answer.callback(*loop));
  CO_TRY(co_await answer);
  Backoff pauses(std::chrono::milliseconds(1), std::chrono::milliseconds(50));
  for (const TimePoint end = clock->now() + kImageLagMax; !is_applied(*image());) {
    if (clock->now() >= end) co_return Error{Errc::timed_out, "the metadata of the controller's broker lags"};
    co_await sleep(pauses.next());
  }
  co_return ok();
}

Task<Status> Context::set_mirror(std::optional<Mirror> expected, std::optional<Mirror> next) const {
  const std::string name = next ? next->name : expected.value_or(Mirror()).name;
  auto is_applied = [name, expected, is_same = expected == next](const metadata::ClusterImage& now) {
    const Mirror* const found = find_mirror(now, name);
    return is_same || (found == nullptr ? expected.has_value() : *found != expected);
  };
  return change({metadata::SetMirror{name, std::move(expected), std::move(next)}}, std::move(is_applied));
}

Task<Status> Context::step_topics(std::vector<metadata::StepTopics::Step> steps) const {
  constexpr size_t kBytesMax = 2 << 20;  // a quarter of what the controller takes in one command
  std::erase_if(steps, [](const metadata::StepTopics::Step& step) { return step.expected == step.next; });
  const auto id_of = [](const metadata::StepTopics::Step& step) {
    return step.expected ? step.expected->id : step.next.value_or(MirroredTopic()).id;
  };
  const metadata::ImagePointer before = image();
  for (auto next = steps.begin(); next != steps.end();) {
    metadata::StepTopics command;
    for (size_t count = 0, bytes = 0; next != steps.end(); ++next) {
      const metadata::TopicImage* const topic = before->find_topic(id_of(*next));
      count += topic == nullptr ? 1 : topic->partitions.size();
      // Besides its entry, a step can write settings, which repeat the topic's name.
      if (next->next) bytes += 3 * metadata::encode_value(*next->next).size();
      if (!command.steps.empty() && (count > metadata::kPartitionsPerCommandMax || bytes > kBytesMax)) break;
      command.steps.push_back(std::move(*next));
    }
    auto is_applied = [id = id_of(command.steps.front()),
                       expected = command.steps.front().expected](const metadata::ClusterImage& now) {
      const MirroredTopic* const found = find_mirrored(now, id);
      return found == nullptr ? expected.has_value() : *found != expected;
    };
    Task<Status> changed = change({std::move(command)}, std::move(is_applied));
    CO_TRY(co_await changed);
  }
  co_return ok();
}

std::vector<const MirroredTopic*> topics_of(const metadata::ClusterImage& image, std::string_view mirror) {
  std::vector<const MirroredTopic*> topics;
  for (const auto& each : mirrors_of(image).topics) {
    if (each.second->mirror == mirror) topics.push_back(each.second.get());
  }
  std::sort(topics.begin(), topics.end(),
            [](const auto* a, const auto* b) { return std::tie(a->name, a->id) < std::tie(b->name, b->id); });
  return topics;
}

std::string message_of(const Error& error) {
  constexpr size_t kBytesMax = 1000;  // the source chooses parts of the text
  return printable((error.context.empty() ? error.to_string() : error.context).substr(0, kBytesMax));
}

std::string name_of(const std::string& topic, PartitionIndex partition) {
  return topic + "-" + std::to_string(partition.value());
}

}  // namespace millrace::mirror
