#include "broker/backup/agent.h"

#include <algorithm>

#include "broker/metadata/state/recovery_report.h"
#include "broker/replication/backed_up_log.h"

namespace millrace::backup {

namespace {

constexpr Duration kAnswerWithin = std::chrono::seconds(1);
constexpr size_t kParallelPuts = 8, kParallelRewritePuts = 2;
// A round keeps two segments of each partition open, and this many others in total.
constexpr size_t kFileBudget = 1024, kRewrittenSegmentsMax = 4096;
constexpr size_t kPartitionsPerTurn = 256;

void note_first(std::string& reason, std::string another) {
  if (reason.empty()) reason = std::move(another);
}

}  // namespace

void Agent::note(Work& work, const PartitionId& id, const std::string& why) const {
  if (work.response.inconsistency.empty())
    work.response.inconsistency = partition_name(*context_.images->load(), id) + ": " + why;
}

Task<Result<RoundResponse>> Agent::serve(Step step, RoundRequest request) {
  asked_at_ = context_.clock->now();
  const uint64_t round = request.round;
  if (step == Step::prepare) {
    work_ = std::make_shared<Work>();
    work_->request = std::exchange(request, {});
  }
  const std::shared_ptr<Work> work = work_;
  if (work == nullptr || work->request.round != round || (!work->is_prepared && step != Step::prepare) ||
      (work->uploading && step != Step::upload) || (work->running_cuts != 0 && step == Step::upload)) {
    co_return Error{Errc::conflict, "it has restarted, or another controller has contacted it"};
  }
  if (step == Step::prepare) {
    CO_TRY(co_await prepare(*work));
    work->is_prepared = true;
  } else if (step == Step::hold) {
    co_await hold(*work);
  } else if (step == Step::cut_offsets || step == Step::cut_records) {
    ++work->running_cuts;
    co_await cut(*work, step == Step::cut_offsets, request);
    --work->running_cuts;
  } else if (step == Step::release) {
    for (const auto& gate : work->gates) {
      if (!gate->release(round))
        note_first(work->response.inconsistency, "the brokers were too slow to agree on a point between commits");
    }
  } else {
    if (!work->uploading) work->uploading.emplace(upload(*work));
    Task<bool> waiting = context_.wait_until([&] { return work->uploaded.has_value(); }, kAnswerWithin);
    const bool has_ended = co_await waiting;
    if (!has_ended) co_return RoundResponse{.has_work = true};
    if (work_ == work) work_.reset();
    CO_TRY(*work->uploaded);
  }
  co_return work->response;
}

uint64_t Agent::activity() {
  // A random number also differs from those of an earlier process.
  if (scan_.has_changes(context_.partitions->all()) || rewrite_ != nullptr) activity_ = context_.random->next();
  return activity_;
}

void Agent::drop_abandoned() {
  constexpr Duration kIdleTimeout = std::chrono::seconds(30);
  if (context_.clock->now() - asked_at_ > kIdleTimeout) work_.reset();
  if (rewrite_ && !rewrite_->plan.partition->offsets(rewrite_->plan.epoch)) rewrite_.reset();
}

Task<Status> Agent::check_bucket(std::string probe_key) {
  const std::chrono::milliseconds pause(context_.intervals_ms(metadata::kIdleBackupIntervals));
  if (checked_at_ && context_.clock->now() - *checked_at_ < pause) co_return ok();
  Status found = co_await check_exists(catalog_.bucket, std::move(probe_key));
  if (found) checked_at_ = context_.clock->now();
  if (!found && is_damage(found.error()))
    found.error().context += ", so it may use another bucket or prefix than the controller";
  co_return found;
}

Task<Status> Agent::prepare(Work& work) {
  Task<bool> waiting = context_.wait_until(
      [&] { return context_.images->load()->applied >= work.request.metadata_offset; }, kAnswerWithin);
  const bool is_current = co_await waiting;
  if (!is_current) co_return Error{Errc::timed_out, "its metadata lags"};
  const auto partitions = std::exchange(work.request.partitions, {});
  if (rewrite_) {
    const auto asked = partitions.find(rewrite_->plan.id);
    const bool is_wanted = asked != partitions.end() && asked->second.epoch == rewrite_->plan.epoch &&
                           asked->second.backup.rewriting_since == rewrite_->since;
    const bool has_failed = !rewrite_->outcome.value_or(ok());
    if (has_failed) erasure_.note_checked(rewrite_->plan.id, rewrite_->since);  // it must not block the others
    if (!is_wanted || has_failed) rewrite_.reset();
  }
  const int64_t interval_ms = context_.intervals_ms(1);
  size_t file_budget = kFileBudget, count = 0;
  for (const auto& each : partitions) {
    const Status added = co_await add_plan(work, each.first, each.second, interval_ms, file_budget);
    if (!added) note(work, each.first, message_of(added.error()));
    if (++count % kPartitionsPerTurn == 0) co_await context_.sleep(Duration::zero());
  }
  find_gates(work);
  work.response.now_ms = context_.clock->earliest_ms();
  co_return ok();
}

Task<Status> Agent::add_plan(Work& work, const PartitionId& id, const RoundRequest::Partition& asked,
                             int64_t interval_ms, size_t& file_budget) {
  PartitionPlan plan{id, context_.partitions->find(id.tier, id.partition), asked.epoch, asked.backup, asked.backup};
  if (plan.partition == nullptr) co_return Error{Errc::not_found, "its log is not open"};
  if (rewrite_ == nullptr || rewrite_->plan.id != id) {
    plan.next.rewriting_since = 0;
    plan.partition->backup().set_archived(plan.epoch, plan.before.archived.end);
  } else if (rewrite_->outcome.has_value() && rewrite_->outcome->has_value()) {
    plan.next = rewrite_->plan.next;
    erasure_.note_checked(id, rewrite_->since);
  }
  const auto prepare = [&]() -> Result<PartitionPlan> {
    PartitionPlan prepared = plan;
    TRY(prepared.prepare(context_, work.request.time, interval_ms, 2 + file_budget / 2));
    return prepared;
  };
  CO_TRY_ASSIGN(plan, co_await context_.when_cached(prepare));
  plan.load_small_ranges(work.memory_budget);
  const size_t further_files = std::max<size_t>(plan.ranges.size(), 2) - 2;
  ENSURE(further_files <= file_budget);
  file_budget -= further_files;
  if (plan.end() < plan.high_watermark) note(work, id, "its older records are still being uploaded");
  work.response.has_work |= !plan.ranges.empty() || plan.next != plan.before;
  work.plans.push_back(std::move(plan));
  co_return ok();
}

void Agent::find_gates(Work& work) {
  const auto& expected = work.request.coordinators;
  work.gates = context_.commit_gates();
  std::erase_if(work.gates, [&](const auto& gate) {
    return !expected.contains(gate->partition) || expected.at(gate->partition) != gate->epoch;
  });
  if (work.gates.size() != expected.size())
    note_first(work.response.inconsistency, "a transaction coordinator is still loading");
  for (const auto& gate : work.gates) {
    if (gate->is_stuck(kHoldMax))
      note_first(work.response.inconsistency, "a committed transaction lacks some of its markers");
  }
}

Task<Done> Agent::hold(Work& work) {
  if (work.gates.empty()) co_return {};
  for (const auto& gate : work.gates) gate->hold(work.request.round);
  // Unlike this loop, that of downloads never waits for the disk.
  context_.downloads->post([loop = context_.downloads, gates = work.gates, round = work.request.round] {
    loop->run_after(kHoldMax, [gates, round] {
      for (const auto& gate : gates) gate->release(round);
    });
  });
  Task<bool> waiting = context_.wait_until(
      [&] {
        return std::all_of(work.gates.begin(), work.gates.end(), [](const auto& gate) { return gate->is_drained(); });
      },
      kHoldMax);
  const bool is_drained = co_await waiting;
  if (!is_drained) note_first(work.response.inconsistency, "a committed transaction lacks some of its markers");
  co_return {};
}

Task<Done> Agent::cut(Work& work, bool of_offsets, const RoundRequest& request) {
  for (PartitionPlan& plan : work.plans) {
    if (plan.partition->is_internal() != of_offsets) continue;
    if (!request.partitions.empty() && !request.partitions.contains(plan.id)) continue;
    const Status extended = co_await context_.when_cached([&] { return plan.extend(); });
    if (!extended) note(work, plan.id, message_of(extended.error()));
    plan.load_small_ranges(work.memory_budget);
  }
  co_return {};
}

// Packs come first and large archives last, so that a partition with a backlog does not delay the others.
Task<Done> Agent::upload(Work& work) {
  const Status checked = co_await check_bucket(work.request.probe_key);
  if (!checked) {
    work.uploaded = checked;
    co_return {};
  }
  const TimePoint deadline =
      context_.clock->now() + std::max(kAnswerWithin, context_.duration(metadata::kBackupIntervalMs));
  std::multimap<std::pair<bool, uint64_t>, PartitionPlan*> order;
  for (PartitionPlan& plan : work.plans) order.emplace(std::pair(plan.archives, plan.bytes()), &plan);
  Writer writer(context_, work.request.backup, work.request.time, kParallelPuts);
  for (const auto& each : order) {
    PartitionPlan& plan = *each.second;
    if (plan.archives) co_await writer.close_pack();
    Task<Status> writing = plan.archives ? writer.archive(plan, deadline) : writer.pack(plan, deadline);
    const Status written = co_await writing;
    if (!written) {
      note(work, plan.id, message_of(written.error()));
      if (written.error().code == Errc::corrupt) plan.report_damage();
      // The pack may have some of its records, which a later leader need not have.
      if (!plan.archives) plan.next.drop_packs();
    }
    plan.ranges.clear();
    if (plan.next.packed.end < plan.high_watermark) note(work, plan.id, "its older records are still being uploaded");
    plan.next.has_caught_up |= plan.next.packed.end >= plan.high_watermark;
  }
  co_await plan_rewrite(work);
  for (const PartitionPlan& plan : work.plans) {
    // A consistent point has all records that were committed at the cut.
    ENSURE(plan.next.packed.end >= plan.high_watermark || !work.response.inconsistency.empty());
    if (plan.next != plan.before) work.response.changed.emplace(plan.id, plan.next);
  }
  co_await writer.close_pack();
  const Result<std::vector<Pack>> packs = co_await writer.finish();
  if (packs) work.response.packs = *packs;
  // The pruner takes an object of an earlier time for garbage if the point of that time does not name it.
  for (const Pack& pack : work.response.packs) ENSURE(pack.id.sequence == work.request.time);
  work.response.has_work = false;
  work.uploaded = packs ? ok() : packs.error();
  co_return {};
}

Task<Done> Agent::plan_rewrite(Work& work) {
  if (rewrite_ != nullptr) co_return {};
  if (PartitionPlan* const stale = co_await erasure_.find_stale(work.plans, work.request.time)) {
    co_await begin_rewrite(work, *stale, false);
    if (rewrite_ == nullptr) erasure_.note_checked(stale->id, work.request.time);  // it must not block the others
  }
  for (PartitionPlan& plan : work.plans) {
    if (rewrite_ == nullptr && plan.is_worth_rewriting(context_.object_bytes)) co_await begin_rewrite(work, plan, true);
  }
  co_return {};
}

Task<Done> Agent::begin_rewrite(const Work& work, PartitionPlan& plan, bool must_save) {
  PartitionPlan whole{plan.id, plan.partition, plan.epoch, {}, {.start = plan.next.start, .has_caught_up = true}};
  whole.next.drop_archive();
  whole.next.drop_packs();
  const Status captured = co_await context_.when_cached([&] { return whole.capture(kRewrittenSegmentsMax); });
  // Another round may have begun meanwhile.
  if (!captured || whole.end() < whole.high_watermark || rewrite_ != nullptr || work_.get() != &work) co_return {};
  if (must_save && whole.bytes() * 2 > plan.next.archived_bytes && whole.ranges.size() * 2 > plan.next.archived_objects)
    co_return {};
  plan.next.rewriting_since = work.request.time;
  rewrite_ = std::make_unique<Rewrite>(Rewrite{.plan = std::move(whole), .since = work.request.time});
  rewrite_->writing.emplace(write_archive(*rewrite_, work.request.backup));
  co_return {};
}

Task<Done> Agent::write_archive(Rewrite& rewrite, Uuid backup) {
  Writer writer(context_, backup, rewrite.since, kParallelRewritePuts);
  const Status read = co_await writer.archive(rewrite.plan, TimePoint::max());
  const Result<std::vector<Pack>> stored = co_await writer.finish();
  rewrite.plan.ranges.clear();
  ENSURE(rewrite.plan.next.packed == rewrite.plan.next.archived);  // It must need no pack of the former archive.
  rewrite.outcome = stored ? read : stored.error();
  co_return {};
}

}  // namespace millrace::backup
