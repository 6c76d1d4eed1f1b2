#include "broker/mirror/copy/agent.h"

#include <algorithm>

#include "broker/metadata/image/tiers.h"
#include "broker/mirror/copy/copy_reader.h"
#include "broker/mirror/copy/group_offsets.h"
#include "broker/replication/manager/partition_manager.h"

namespace millrace::mirror {
namespace {

ProducerId oldest_open_producer(const replication::Partition& partition) {
  std::pair oldest(Offset{INT64_MAX}, kNoProducerId);
  for (const storage::ActiveProducer& one : partition.producers().value_or({})) {
    if (one.transaction_start != kNoOffset) oldest = std::min(oldest, {one.transaction_start, one.id});
  }
  return oldest.second;
}

}  // namespace

void Agent::apply(const metadata::ClusterImage& image) {
  std::erase_if(copiers_, [&](const auto& each) { return find_mirror(image, each.first) == nullptr; });
  std::erase_if(checked_cuts_, [&](const auto& each) { return find_mirrored(image, each.first.first) == nullptr; });
  for (const auto& each : mirrors_of(image).by_name)
    copiers_.try_emplace(each.first, context_, settings_, each.first).first->second.apply(image);
}

std::map<std::string, uint64_t> Agent::copied_bytes() const {
  std::map<std::string, uint64_t> bytes;
  for (const auto& [name, copier] : copiers_) bytes[name] = copier.bytes();
  return bytes;
}

bool Agent::truncate(replication::MirroredLog& log, LeaderEpoch epoch, bool by_epoch) const {
  const Result<bool> has_changed = log.truncate(epoch);
  if (!has_changed || *has_changed) context_.partitions->note_truncation();
  return has_changed && context_.partitions->write_checkpoints_after_truncation() && log.is_followed(!by_epoch);
}

// The answer is remembered, because it takes a scan of a segment, and a copy can stay halted for days.
bool Agent::reopens_uploaded(const PartitionId& id, const replication::MirroredLog& log, LeaderEpoch epoch,
                             Offset cut) {
  const auto known = checked_cuts_.find(id);
  if (known != checked_cuts_.end() && known->second.epoch == epoch && known->second.cut == cut)
    return known->second.reopens;
  const Result<bool> reopens = log.would_reopen_uploaded(cut);
  if (reopens) checked_cuts_[id] = {epoch, cut, *reopens};
  return !reopens || *reopens;
}

SurveyResponse Agent::survey(const SurveyRequest& request) {
  SurveyResponse response;
  const metadata::ImagePointer image = context_.image();
  const auto copier = copiers_.find(request.mirror);
  if (copier != copiers_.end()) {
    copier->second.set_share(request.bytes_per_second);
    response.throughput = copier->second.throughput();
  }
  for (const MirroredTopic* const entry : topics_of(*image, request.mirror)) {
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    for (size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
      const PartitionIndex index{static_cast<int32_t>(i)};
      if (topic->partitions[i].leader != context_.config.self) continue;
      const std::shared_ptr<replication::Partition> partition = context_.partitions->find(entry->id, index);
      if (partition == nullptr) continue;
      replication::MirroredLog log(*partition);
      const bool is_cut = entry->stage == Stage::truncating && entry->cuts.contains(index) &&
                          truncate(log, topic->partitions[i].leader_epoch, entry->cuts_by_epoch);
      const Result<replication::CopyState> state = log.state();
      if (!state) continue;
      const replication::PartitionOffsets& offsets = state->offsets;
      PartitionReport& report = response.topics[entry->id][index];
      report = {.leader_epoch = state->leader_epoch,
                .role = state->role,
                .log_start = offsets.log_start,
                .high_watermark = offsets.high_watermark,
                .last_stable = offsets.last_stable,
                .log_end = offsets.log_end,
                .inherited_end = state->inherited_end,
                .bytes = state->bytes,
                .local_offsets = offsets.log_end.value() - offsets.local_start.value(),
                .open_producer =
                    offsets.last_stable < offsets.high_watermark ? oldest_open_producer(*partition) : kNoProducerId,
                .may_be_compacted = state->is_compacted || offsets.cleaned_to > offsets.log_start,
                .is_cut = is_cut && state->leader_epoch == topic->partitions[i].leader_epoch};
      if (copier != copiers_.end()) copier->second.report({entry->id, index}, report);
      // This broker's metadata may not have the stage yet that follows a divergence.
      const bool is_saving = entry->stage == Stage::saving && entry->cuts.contains(index);
      const Offset cut = is_saving                       ? entry->cuts.at(index)
                         : report.halt == Halt::diverged ? report.diverged_at
                                                         : kNoOffset;
      if (cut != kNoOffset && !report.may_be_compacted && topic->config.contains(metadata::kTierId))
        report.may_be_compacted = reopens_uploaded({entry->id, index}, log, state->leader_epoch, cut);
    }
  }
  return response;
}

Result<Offset> Agent::save(const SaveRequest& request) const {
  const metadata::ImagePointer image = context_.image();
  const MirroredTopic* const entry = find_mirrored(*image, request.topic);
  const std::shared_ptr<replication::Partition> partition = context_.partitions->find(request.topic, request.partition);
  if (entry == nullptr || entry->stage != Stage::receiving || partition == nullptr) return Errc::not_leader;
  replication::MirroredLog log(*partition);
  TRY_ASSIGN(const replication::CopyState state, log.state());
  Offset end = state.offsets.log_end;
  const Bytes batches = Bytes::copy_of(request.batches);
  TRY(headers_of(batches));
  for (size_t at = 0; at < batches.size();) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    const Bytes batch = batches.slice(at, header.total_bytes());
    at += batch.size();
    if (header.next_offset() <= end) continue;
    const bool has_records = header.record_count != 0;
    TRY(log.fill(state.leader_epoch, has_records ? header.base_offset : header.next_offset(), header.leader_epoch,
                 false));
    if (has_records) TRY(log.append(state.leader_epoch, batch));
    end = header.next_offset();
  }
  std::vector<std::string> removed;
  TRY(log.follow_start(state.leader_epoch, request.log_start, removed));
  context_.partitions->remove_files(*partition, std::move(removed));
  return end;
}

Task<Result<Bytes>> Agent::take_step(Step step, Bytes body) {
  using metadata::decode_value;
  using metadata::encode_value;
  if (step == Step::survey) {
    CO_TRY_ASSIGN(const SurveyRequest request, decode_value<SurveyRequest>(body.view()));
    co_return encode_value(survey(request));
  }
  if (step == Step::read) {
    CO_TRY_ASSIGN(const ReadRequest request, decode_value<ReadRequest>(body.view()));
    CO_TRY_ASSIGN(const ReadResponse response, co_await read_copy(context_, request));
    co_return encode_value(response);
  }
  if (step == Step::save) {
    CO_TRY_ASSIGN(const SaveRequest request, decode_value<SaveRequest>(body.view()));
    CO_TRY_ASSIGN(const Offset end, save(request));
    co_return encode_value(end);
  }
  if (step == Step::gaps) {
    CO_TRY_ASSIGN(const std::string mirror, decode_value<std::string>(body.view()));
    const auto copier = copiers_.find(mirror);
    co_return encode_value(copier == copiers_.end() ? GapReports() : copier->second.gaps());
  }
  if (step == Step::list_offsets) {
    CO_TRY_ASSIGN(const ListRequest request, decode_value<ListRequest>(body.view()));
    CO_TRY_ASSIGN(const std::vector<GroupHere> groups, co_await list_offsets(context_, request));
    co_return encode_value(groups);
  }
  if (step == Step::commit || step == Step::commit_shares || step == Step::forget || step == Step::forget_shares) {
    const auto change = step == Step::commit          ? commit_copy
                        : step == Step::commit_shares ? commit_share_copy
                        : step == Step::forget        ? forget_copy
                                                      : forget_share_copy;
    CO_TRY_ASSIGN(std::vector<GroupCopy> groups, decode_value<std::vector<GroupCopy>>(body.view()));
    std::list<Task<CommitOutcome>> commits;
    for (GroupCopy& group : groups) commits.push_back(change(context_, std::move(group)));
    std::vector<CommitOutcome> outcomes;
    for (Task<CommitOutcome>& one : commits) {
      const CommitOutcome outcome = co_await one;
      outcomes.push_back(outcome);
    }
    co_return encode_value(outcomes);
  }
  if (step == Step::rewind) {
    CO_TRY_ASSIGN(const RewindRequest request, decode_value<RewindRequest>(body.view()));
    CO_TRY_ASSIGN(const std::vector<std::string> refusing, co_await rewind_groups(context_, request));
    co_return encode_value(refusing);
  }
  if (step == Step::store_settings) {
    CO_TRY_ASSIGN(const StoredSettings settings, decode_value<StoredSettings>(body.view()));
    CO_TRY(settings_.save(settings));
    co_return encode_value(true);
  }
  if (step != Step::load_settings) co_return Errc::unsupported_version;
  CO_TRY_ASSIGN(const Uuid id, decode_value<Uuid>(body.view()));
  CO_TRY_ASSIGN(const StoredSettings settings, settings_.load(id));
  co_return encode_value(settings);
}

}  // namespace millrace::mirror
