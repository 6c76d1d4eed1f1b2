#include "broker/mirror/copy/agent.h"

#include <algorithm>

#include "broker/mirror/copy/group_offsets.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/tiered_log.h"
#include "broker/storage/batch/intact_batches.h"
#include "broker/tiering/remote_reader.h"

namespace millrace::mirror {
namespace {

constexpr size_t kReadBytesMax = 2 << 20;

ProducerId oldest_open_producer(const replication::Partition& partition) {
  std::pair oldest(Offset{INT64_MAX}, kNoProducerId);
  for (const storage::ActiveProducer& one : partition.producers().value_or({})) {
    if (one.transaction_start != kNoOffset) oldest = std::min(oldest, {one.transaction_start, one.id});
  }
  return oldest.second;
}

Result<std::string> headers_of(const Bytes& batches) {
  std::string headers;
  for (size_t at = 0; at < batches.size();) {
    const BytesView rest = batches.view().subspan(at);
    const auto header = rest.size() < protocol::kBatchHeaderBytes ? protocol::BatchHeader()
                                                                  : protocol::BatchHeader::decode(rest.data());
    const storage::IntactBatches intact =
        storage::find_intact(rest.first(std::min(rest.size(), header.total_bytes())), header.base_offset);
    if (intact.bytes == 0)
      return Error{Errc::corrupt,
                   "the copy is damaged at offset " + text_of(header.base_offset) + ": " + intact.reason};
    headers += as_text(rest.first(protocol::kBatchHeaderBytes));
    at += intact.bytes;
  }
  return headers;
}

}  // namespace

void Agent::apply(const metadata::ClusterImage& image) {
  std::erase_if(copiers_, [&](const auto& each) { return find_mirror(image, each.first) == nullptr; });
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
    }
  }
  return response;
}

Task<Result<ReadResponse>> Agent::read(ReadRequest request) const {
  constexpr int kDownloadPollsMax = 150;
  const std::shared_ptr<replication::Partition> partition = context_.partitions->find(request.topic, request.partition);
  if (partition == nullptr) co_return Errc::not_leader;
  const replication::MirroredLog log(*partition);
  for (int polls = 0; polls < kDownloadPollsMax; ++polls) {
    CO_TRY_ASSIGN(const replication::CopyState state, log.state());
    const replication::PartitionOffsets& offsets = state.offsets;
    const metadata::RemoteLogPointer remote = partition->tier().remote_log();
    ReadResponse response{.batches = {},
                          .log_start = offsets.log_start,
                          .high_watermark = offsets.high_watermark,
                          .cleaned_to = std::max(offsets.cleaned_to, remote ? remote->cleaned_to : Offset{0}),
                          .is_compacted = state.is_compacted};
    if (request.from < offsets.log_start || request.from >= offsets.high_watermark) co_return response;
    Result<Bytes> batches = Errc::would_block;
    if (request.from >= offsets.local_start) {
      batches = log.read(state.leader_epoch, request.from, kReadBytesMax);
    } else if (remote && context_.remote_reader != nullptr && remote->start <= request.from &&
               request.from < remote->end()) {
      const storage::ReadLimits limits{.below = offsets.local_start, .bytes_max = kReadBytesMax, .at_least_one = true};
      const Result<tiering::RemoteRead> found = context_.remote_reader->read(*remote, request.from, limits);
      batches = found ? storage::load(found->read) : found.error();
    }
    if (batches) {
      CO_TRY_ASSIGN(std::string headers, headers_of(*batches));
      response.batches = request.only_headers ? std::move(headers) : std::string(batches->text());
      co_return response;
    }
    if (batches.error().code != Errc::would_block) co_return batches.error();
    co_await context_.sleep(std::chrono::milliseconds(20));
  }
  co_return Error{Errc::timed_out, "the bucket is slow"};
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
    CO_TRY_ASSIGN(const ReadResponse response, co_await read(request));
    co_return encode_value(response);
  }
  if (step == Step::save) {
    CO_TRY_ASSIGN(const SaveRequest request, decode_value<SaveRequest>(body.view()));
    CO_TRY_ASSIGN(const Offset end, save(request));
    co_return encode_value(end);
  }
  if (step == Step::commit) {
    CO_TRY_ASSIGN(std::vector<GroupCopy> groups, decode_value<std::vector<GroupCopy>>(body.view()));
    std::list<Task<CommitOutcome>> commits;
    for (GroupCopy& group : groups) commits.push_back(commit_copy(context_, std::move(group)));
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
