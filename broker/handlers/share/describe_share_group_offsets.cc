// DescribeShareGroupOffsets (90): the start offsets of share groups, and their lag (KIP-1226). Both are -1 in a
// partition that the group has not fetched. The lag is also -1 if the partition's leader does not answer in time.

#include "broker/protocol/messages/describe_share_group_offsets.h"

#include <algorithm>
#include <numeric>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/share_lag.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_group_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/messages/measure_lag.h"
#include "broker/queues/host/queues.h"
#include "broker/server/handler.h"
#include "broker/server/peer_requests.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeShareGroupOffsetsRequest;
using protocol::DescribeShareGroupOffsetsResponse;

// Builds one response. It then asks each leader for the ends of its logs, with one request at a time. The answers of
// different leaders change different partitions of the response.
class ShareOffsetsAnswer : public std::enable_shared_from_this<ShareOffsetsAnswer> {
 public:
  using AskedGroup = DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;

  ShareOffsetsAnswer(Services& services, Access access)
      : services_(services),
        access_(std::move(access)),
        image_(services.images->load()),
        until_(services.clock->now() + kLeadersTimeMax) {}

  void add_group(const AskedGroup& asked, const coordinator::ShareOffsets& offsets) {
    response_.groups.push_back({.group_id = asked.group_id, .error_code = wire(offsets.error)});
    if (offsets.error != coordinator::GroupErrc::none) return;
    if (asked.topics) {
      for (const auto& topic : *asked.topics) add_topic(topic.topic_name, topic.partitions, offsets);
      return;
    }
    for (const auto& [id, partitions] : offsets.topics) {
      const metadata::TopicImage* const topic = image_->find_topic(id);
      if (topic == nullptr || !access_.has(on_topic(Operation::describe, topic->name))) continue;
      std::vector<int32_t> indexes(partitions.size());
      std::iota(indexes.begin(), indexes.end(), 0);
      add_topic(topic->name, indexes, offsets);
    }
  }

  void send(bool with_lag, const std::shared_ptr<Reply<DescribeShareGroupOffsetsResponse>>& reply) {
    auto leader = questions_.begin();
    Gather<Unit>::run(
        with_lag ? questions_.size() : 0, [&](size_t, const Asked& done) { ask((leader++)->first, 0, done); },
        [self = shared_from_this(), reply](const std::vector<Unit>&) { reply->send(self->response_); });
  }

 private:
  static constexpr Duration kLeadersTimeMax = std::chrono::seconds(5);
  static constexpr size_t kPartitionsMax = 500;  // in one request to a leader

  using Asked = std::function<void(Unit)>;
  struct Question {
    size_t group, topic, partition;  // positions in the response
    coordinator::ShareHead head;
  };

  void add_topic(const std::string& name, const std::vector<int32_t>& indexes,
                 const coordinator::ShareOffsets& offsets) {
    const bool is_allowed = access_.may(on_topic(Operation::describe, name));
    const metadata::TopicImage* const topic = is_allowed ? image_->find_topic(name) : nullptr;
    auto& topics = response_.groups.back().topics;
    topics.push_back({.topic_name = name, .topic_id = topic != nullptr ? topic->id : Uuid{}});
    const auto known = offsets.topics.find(topics.back().topic_id);
    auto& partitions = topics.back().partitions;
    for (const int32_t index : indexes) {
      partitions.push_back({.partition_index = index, .start_offset = kNoOffset.value()});
      if (!is_allowed) partitions.back().error_code = protocol::wire(protocol::ErrorCode::topic_authorization_failed);
      if (known == offsets.topics.end() || index < 0 || static_cast<size_t>(index) >= known->second.size()) continue;
      const auto& [head, leader_epoch] = known->second[static_cast<size_t>(index)];
      if (head.end == kNoOffset) continue;
      partitions.back().start_offset = head.start.value();
      partitions.back().leader_epoch = std::max(leader_epoch.value(), 0);
      const metadata::PartitionImage* const partition = image_->find_partition(name, PartitionIndex{index});
      if (partition == nullptr || partition->leader == kNoBroker) continue;
      questions_[partition->leader].push_back(
          {response_.groups.size() - 1, topics.size() - 1, partitions.size() - 1, head});
    }
  }

  void ask(BrokerId leader, size_t from, const Asked& done) {
    const std::vector<Question>& questions = questions_.at(leader);
    const Duration left = until_ - services_.clock->now();
    if (from >= questions.size() || left <= Duration::zero()) return done({});
    protocol::MeasureLagRequest request;
    for (size_t i = from; i < std::min(questions.size(), from + kPartitionsMax); ++i) {
      const auto& topic = response_.groups[questions[i].group].topics[questions[i].topic];
      request.partitions.push_back({topic.topic_name, topic.partitions[questions[i].partition].partition_index, {}});
    }
    services_.queues->peers().send<protocol::MeasureLagRequest>(
        leader, request, 0, left,
        [self = shared_from_this(), leader, from, done](const Result<protocol::MeasureLagResponse>& answer) {
          if (!answer) return done({});
          self->take(self->questions_.at(leader), from, *answer);
          self->ask(leader, from + answer->partitions.size(), done);
        });
  }

  void take(const std::vector<Question>& questions, size_t from, const protocol::MeasureLagResponse& answer) {
    for (size_t i = 0; i < answer.partitions.size() && from + i < questions.size(); ++i) {
      const auto& log = answer.partitions[i];
      const Question& question = questions[from + i];
      if (log.error_code != 0) continue;
      response_.groups[question.group].topics[question.topic].partitions[question.partition].lag =
          coordinator::share_lag(question.head, Offset{log.log_start_offset}, Offset{log.end_offset});
    }
  }

  Services& services_;
  const Access access_;
  const metadata::ImagePointer image_;
  const TimePoint until_;
  DescribeShareGroupOffsetsResponse response_;
  std::map<BrokerId, std::vector<Question>> questions_;
};

// Keeps a small request from causing a huge answer. Drops excessive repeats of a group, and returns false if the
// request names too many partitions.
bool limit_share_offsets_request(DescribeShareGroupOffsetsRequest& request) {
  constexpr size_t kNamedPartitionsMax = 500'000;
  std::map<std::string, size_t> seen;
  std::erase_if(request.groups, [&](const auto& group) { return ++seen[group.group_id] > kDescriptionsOfGroupMax; });
  size_t named = 0;
  for (const auto& group : request.groups) {
    if (!group.topics) continue;
    for (const auto& topic : *group.topics) named += topic.partitions.size();
  }
  return named <= kNamedPartitionsMax;
}

void handle_describe_share_group_offsets(Services& services, RequestContext context,
                                         DescribeShareGroupOffsetsRequest request,
                                         Reply<DescribeShareGroupOffsetsResponse> reply) {
  using coordinator::ShareOffsets;
  constexpr int16_t kLagSince = 1;
  const bool is_served = !deny_without_share_groups(*services.images->load());
  const bool is_small = limit_share_offsets_request(request);
  const Access access(services, context);
  const auto asked = std::make_shared<const std::vector<ShareOffsetsAnswer::AskedGroup>>(std::move(request.groups));
  Gather<ShareOffsets>::run(
      asked->size(),
      [&](size_t i, std::function<void(ShareOffsets)> done) {
        const std::string& group = (*asked)[i].group_id;
        if (!is_served) return done({coordinator::GroupErrc::unsupported_version});
        if (!is_small) return done({coordinator::GroupErrc::invalid_request});
        if (!access.may(on_group(Operation::describe, group))) return done({kGroupDenied});
        services.groups->read_share_offsets(group, std::move(done));
      },
      [&services, access, asked, with_lag = context.version >= kLagSince,
       shared = share(std::move(reply))](const std::vector<ShareOffsets>& groups) {
        const auto answer = std::make_shared<ShareOffsetsAnswer>(services, access);
        for (size_t i = 0; i < groups.size(); ++i) answer->add_group((*asked)[i], groups[i]);
        answer->send(with_lag, shared);
      });
}

}  // namespace

void run_describe_share_group_offsets(RawRequest request) {
  run_typed<&handle_describe_share_group_offsets>(std::move(request));
}

}  // namespace millrace::server::handlers
