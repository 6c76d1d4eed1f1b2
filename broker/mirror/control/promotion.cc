// Promotes the topics of a mirror. The promotion itself is one change of the metadata, so a crash leaves each topic
// either a copy or promoted. Only the request that the source refuse writes comes earlier, and it expires.
#include <algorithm>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/recovery.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

using Message = MirroredTopic::Message;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Ends = std::map<Uuid, std::vector<Offset>>;

constexpr Duration kQuietPeriod = seconds(2);  // in which a source that cannot be made read-only must not grow
constexpr Duration kPatience = seconds(6);     // for each condition that is about to be met
constexpr Duration kPoll = milliseconds(100);
constexpr int64_t kLagMaxMs = 5'000;  // With more, the producers would pause for too long.
constexpr int64_t kSwitchLeaseMs = 30'000;

void add_bounded(std::vector<std::string>& lines, std::string line) {
  constexpr size_t kLinesMax = 20;
  if (lines.size() < kLinesMax)
    lines.push_back(std::move(line));
  else if (lines.size() == kLinesMax)
    lines.emplace_back("There are more.");
}

TopicStep promoting(const MirroredTopic& entry, Timestamp now_ms, bool is_forced, Message message) {
  MirroredTopic next = entry;
  next.stage = Stage::promoted;
  next.promoted_ms = now_ms;
  next.was_forced = is_forced;
  next.is_followed = message == Message::follow;
  next.message = message == Message::none && entry.message != Message::none ? Message::accept_writes : message;
  next.ends.clear();
  next.cuts.clear();
  return {entry, std::move(next)};
}

class Promotion {
 public:
  Promotion(Watch& watch, Request request, Selection selection)
      : watch_(watch),
        context_(watch.context),
        request_(std::move(request)),
        selection_(std::move(selection)),
        source_(context_) {
    watch_.is_promoting = true;
  }
  ~Promotion() { watch_.is_promoting = false; }
  Promotion(const Promotion&) = delete;
  Promotion& operator=(const Promotion&) = delete;

  Task<Result<Response>> run() {
    Task<Status> attempt = request_.force ? force() : plan();
    const Status done = co_await attempt;
    if (!done && (request_.force || done.error().code == Errc::invalid_config)) co_return done.error();
    if (!done)
      obstacle(done.error().code == Errc::conflict ? "The mirror has changed meanwhile." : message_of(done.error()));
    if (!response_.obstacles.empty()) {
      if (!request_.waits) co_await take_back();
      co_return response_;
    }
    CO_TRY(co_await finish());
    co_return response_;
  }

 private:
  void obstacle(std::string text) { add_bounded(response_.obstacles, std::move(text)); }
  bool is_blocked() const { return !response_.obstacles.empty(); }
  bool is_for_all() const {
    return request_.topic_names.empty() && (request_.topic_pattern.empty() || request_.topic_pattern == ".*");
  }

  // Calls visit(entry, index, report) for the partitions of the topics; the report may be null.
  template <class Visit>
  void for_each_partition(Visit visit) const {
    for (const MirroredTopic* const entry : topics_) {
      const auto count = static_cast<int32_t>(image_->find_topic(entry->id)->partitions.size());
      for (PartitionIndex index{0}; index.value() < count; index = index.next())
        visit(*entry, index, survey_->find(entry->id, index));
    }
  }

  static Offset offset_in(const Ends& ends, const Uuid& topic, PartitionIndex index) {
    const auto found = ends.find(topic);
    if (found == ends.end()) return kNoOffset;
    return static_cast<size_t>(index.value()) < found->second.size() ? found->second[static_cast<size_t>(index.value())]
                                                                     : Offset{0};
  }

  Status select() {
    image_ = context_.image();
    topics_.clear();
    bool is_known = is_for_all();
    for (const MirroredTopic* const entry : topics_of(*image_, watch_.name)) {
      if (!selection_.has(entry->name) || image_->find_topic(entry->id) == nullptr || entry->stage == Stage::receiving)
        continue;
      is_known = true;
      if (entry->role() == metadata::MirrorRole::copy) topics_.push_back(entry);
      if (entry->stage == Stage::read_only && request_.force) read_only_.push_back({*entry, std::nullopt});
      if (entry->stage == Stage::read_only && !request_.force)
        obstacle("Topic " + entry->name +
                 " is read-only, because the standby takes over. If the standby is gone, use --force.");
      if (entry->stage == Stage::truncating || (entry->stage == Stage::saving && !request_.force))
        obstacle("The replicas of topic " + entry->name + " are being truncated.");
    }
    for (const auto& [name, why] : watch_.skipped) {
      if (!selection_.has(name)) continue;
      is_known = true;
      add_bounded(request_.force ? response_.warnings : response_.obstacles,
                  "Topic " + printable(name) + " is not copied: " + why + ".");
    }
    return is_known ? ok() : Error{Errc::invalid_config, "mirror " + watch_.name + " has no such topics"};
  }

  // Takes the present entries of the selected topics.
  Status refresh() {
    const metadata::ImagePointer image = context_.image();
    std::vector<const MirroredTopic*> topics;
    for (const MirroredTopic* const entry : topics_) {
      const MirroredTopic* const now = find_mirrored(*image, entry->id);
      if (now == nullptr || now->stage != entry->stage || image->find_topic(entry->id) == nullptr)
        return Errc::conflict;
      topics.push_back(now);
    }
    topics_ = std::move(topics);
    image_ = image;
    return ok();
  }

  Task<Status> look_at_source(bool with_topics) {
    CO_TRY(co_await watch_.prepare(source_));
    CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
    CO_TRY_ASSIGN(watch_.source_has_mirrors, co_await source_.has_mirrors());
    if (!with_topics) co_return ok();
    co_return co_await follow_topics(watch_, source_, view_, true);
  }

  Task<Status> plan() {
    const metadata::ImagePointer image = context_.image();
    const Mirror* const mirror = find_mirror(*image, watch_.name);
    if (mirror == nullptr) co_return Errc::conflict;
    CO_TRY(select());
    if (topics_.empty() && (mirror->is_finished || !is_for_all()) && !is_blocked()) co_return ok();
    response_ = {};
    if (mirror->is_paused) co_return Error{Errc::policy_violation, "The mirror is paused."};
    const Status seen = co_await look_at_source(true);
    if (!seen)
      co_return Error{Errc::io, "The source cannot be asked, so only --force can promote: " + message_of(seen.error())};
    CO_TRY(select());
    if (is_blocked() || topics_.empty()) co_return ok();
    CO_TRY(co_await wait_for_copies(nullptr));
    if (!is_blocked() && watch_.source_has_mirrors && !request_.keeps_source) {
      CO_TRY(co_await make_source_read_only());
    }
    if (is_blocked()) co_return ok();
    CO_TRY(co_await reach_final_ends());
    if (is_blocked()) co_return ok();

    CO_TRY(refresh());
    std::vector<TopicStep> steps;
    for (const MirroredTopic* const entry : topics_) {
      if (switch_until_ms_ != 0 &&
          (entry->message != Message::refuse_writes || entry->switch_until_ms != switch_until_ms_))
        co_return Errc::conflict;
      steps.push_back(
          promoting(*entry, context_.clock->wall_ms(), false, switch_until_ms_ != 0 ? Message::follow : Message::none));
    }
    // A leader that was elected since has the committed records, but may be about to check them again.
    for_each_partition(
        [&, at = size_t{0}](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) mutable {
          while (steps[at].expected->id != entry.id) ++at;
          steps[at].expected_epochs[index] = report == nullptr ? kNoLeaderEpoch : report->leader_epoch;
        });
    co_return co_await commit(std::move(steps));
  }

  Task<Status> commit(std::vector<TopicStep> steps) {
    CO_TRY(co_await context_.step_topics(std::move(steps)));
    for (const MirroredTopic* const entry : topics_) response_.promoted.push_back(entry->name);
    kLog.info("promoted the topics of a mirror",
              {{"mirror", watch_.name}, {"topics", topics_.size()}, {"forced", request_.force}});
    co_return ok();
  }

  // Returns why the partition has not reached `end`, or is not close to the source if there is none.
  std::string why_behind(const PartitionId& id, const PartitionReport* report, const Ends* ends) const {
    if (report == nullptr) return "its leader has not reported";
    if (!report->problem.empty() && (report->halt != Halt::none || report->log_end > Offset{0} || is_at_source(id)))
      return report->problem;
    if (!is_at_source(id)) return "";  // it was added here while this cluster was the primary
    if (!report->is_checked) return "it has not been compared with the source yet";
    const Lag lag = lag_of(watch_, id, *report);
    if (ends == nullptr)
      return lag.ms <= kLagMaxMs || lag.offsets == 0 ? "" : "it lags by " + std::to_string(lag.ms / 1000) + " s";
    const Offset end = offset_in(*ends, id.first, id.second);
    if (report->high_watermark != end || report->log_end != end)
      return "its replicas have the records up to offset " + text_of(report->high_watermark) +
             ", and the source ends at " + text_of(end);
    return report->log_start < report->source_start ? "it has records that the source has deleted" : "";
  }

  bool is_at_source(const PartitionId& id) const {
    const MirroredTopic* const entry = find_mirrored(*image_, id.first);
    const SourceTopic* const topic = view_.find(entry->name, entry->source_id);
    return topic == nullptr || static_cast<size_t>(id.second.value()) < topic->partitions.size();
  }

  Task<Status> wait_for_copies(const Ends* ends) {
    for (const TimePoint end = context_.clock->now() + kPatience;;) {
      survey_ = co_await watch_.survey();
      CO_TRY(refresh());
      response_.obstacles.clear();
      bool is_hopeless = false;
      for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
        const std::string why = why_behind({entry.id, index}, report, ends);
        if (!why.empty()) obstacle("Partition " + name_of(entry.name, index) + " is not ready: " + why + ".");
        is_hopeless = is_hopeless || (report != nullptr && report->halt != Halt::none);
      });
      if (!is_blocked() || is_hopeless || context_.clock->now() >= end) co_return ok();
      co_await context_.sleep(kPoll);
    }
  }

  Task<Status> set_message(Message from, Message to) {
    CO_TRY(refresh());
    std::vector<TopicStep> steps;
    for (const MirroredTopic* const entry : topics_) {
      if (entry->message != from && to != Message::refuse_writes) continue;
      MirroredTopic next = *entry;
      next.message = to;
      next.switch_until_ms = switch_until_ms_;
      steps.push_back({*entry, std::move(next)});
    }
    co_return co_await context_.step_topics(std::move(steps));
  }

  Task<Status> make_source_read_only() {
    switch_until_ms_ = context_.clock->wall_ms() + kSwitchLeaseMs;
    CO_TRY(co_await set_message(Message::none, Message::refuse_writes));
    for (const TimePoint end = context_.clock->now() + kPatience;;) {
      const Result<Response> told = co_await tell_source(watch_, source_, Message::refuse_writes);
      if (!told && (told.error().code == Errc::permission_denied || told.error().code == Errc::policy_violation)) {
        response_.warnings.push_back(
            "The source stays writable, and does not become the standby: " + message_of(told.error()) + ".");
        switch_until_ms_ = 0;
        co_return co_await set_message(Message::refuse_writes, Message::accept_writes);
      }
      CO_TRY(told);
      for (const std::string& warning : told->warnings)
        add_bounded(response_.warnings, message_of({Errc::io, warning}));
      if (told->obstacles.empty()) co_return ok();
      co_await context_.sleep(kPoll);
      if (context_.clock->now() < end) continue;
      survey_ = co_await watch_.survey();
      co_await name_open_transactions(nullptr, nullptr);
      if (!is_blocked()) obstacle(message_of({Errc::io, told->obstacles.front()}));
      co_return ok();
    }
  }

  Task<Done> name_open_transactions(const Ends* stable, const Ends* ends) {
    co_await name_applications(watch_, source_, view_);
    for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
      const bool is_open = stable != nullptr ? offset_in(*stable, entry.id, index) < offset_in(*ends, entry.id, index)
                                             : report != nullptr && report->open_producer != kNoProducerId;
      if (!is_open) return;
      const bool is_known = report != nullptr && report->open_producer != kNoProducerId;
      obstacle("A transaction is open in " + name_of(entry.name, index) +
               (is_known ? ", of " + name_of(watch_, report->open_producer) : "") + ".");
    });
    co_return {};
  }

  Task<Result<Ends>> read_ends(Bound bound) {
    Ends ends = co_await source_.offsets(view_, topics_, bound);
    for (const MirroredTopic* const entry : topics_) {
      const std::vector<Offset>& of_topic = ends[entry->id];
      if (of_topic.size() > image_->find_topic(entry->id)->partitions.size()) co_return Errc::conflict;
      if (of_topic.empty() || std::count(of_topic.begin(), of_topic.end(), kNoOffset) != 0)
        co_return Error{Errc::io, "The source does not tell where topic " + entry->name + " ends."};
    }
    co_return ends;
  }

  // Returns whether the source still ends at `ends`.
  Task<Result<bool>> stands_still(const Ends& ends) {
    CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
    CO_TRY_ASSIGN(const Ends later, co_await read_ends(Bound::end));
    if (later == ends) co_return true;
    co_await context_.sleep(kPoll);  // until the copy has the new batches, which name their producers
    survey_ = co_await watch_.survey();
    co_await name_applications(watch_, source_, view_);
    for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
      if (offset_in(later, entry.id, index) == offset_in(ends, entry.id, index)) return;
      const auto name = [this](ProducerId id) { return name_of(watch_, id); };
      const bool is_known = report != nullptr && !report->producers.empty();
      obstacle("Partition " + name_of(entry.name, index) + " still grows at the source" +
               (is_known ? ", written by " + join(report->producers, " and ", name) : "") + ".");
    });
    co_return false;
  }

  Task<Status> copy_last_offsets() {
    std::set<Uuid> ids;
    for (const MirroredTopic* const entry : topics_) ids.insert(entry->id);
    for (const TimePoint end = context_.clock->now() + kPatience;;) {
      const Status copied = co_await follow_groups(watch_, source_, view_, ids);
      if (copied) break;
      co_await context_.sleep(kPoll);
      if (context_.clock->now() >= end)
        co_return Error{Errc::io, "The offsets of groups cannot be copied: " + message_of(copied.error()) + "."};
    }
    for (const auto& [name, group] : watch_.groups) {
      const bool uses_one = std::any_of(group.positions.begin(), group.positions.end(),
                                        [&](const auto& each) { return ids.contains(each.first.first); });
      if (uses_one && group.has_members)
        add_bounded(response_.warnings, "Group " + printable(name) + " still has members at the source.");
    }
    co_return ok();
  }

  Task<Status> reach_final_ends() {
    CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
    CO_TRY_ASSIGN(const Ends ends, co_await read_ends(Bound::end));
    if (switch_until_ms_ == 0) {
      co_await context_.sleep(kQuietPeriod);
      CO_TRY_ASSIGN(const bool is_quiet, co_await stands_still(ends));
      if (!is_quiet) co_return ok();
    }
    CO_TRY(co_await wait_for_copies(&ends));
    if (is_blocked()) co_return ok();
    CO_TRY_ASSIGN(const Ends stable, co_await read_ends(Bound::stable_end));
    if (stable != ends) {
      co_await name_open_transactions(&stable, &ends);
      co_return is_blocked() ? ok() : Errc::conflict;
    }
    CO_TRY(co_await copy_last_offsets());
    const Status access = co_await follow_access(watch_, source_);
    if (!access && access.error().code != Errc::conflict) response_.warnings.push_back(message_of(access.error()));
    CO_TRY(co_await stands_still(ends));
    co_return ok();
  }

  Task<Done> take_back() {
    if (switch_until_ms_ == 0) co_return {};
    Status done = co_await set_message(Message::refuse_writes, Message::accept_writes);
    if (done) done = co_await settle_with_source(watch_, source_);
    if (!done) response_.warnings.emplace_back("The source may refuse writes until the mirror reaches it again.");
    co_return {};
  }

  Task<Result<Ends>> ask_once_more() {
    CO_TRY(co_await look_at_source(false));
    Ends ends = co_await source_.offsets(view_, topics_, Bound::end);
    const std::set<Uuid> none;
    const Status copied = co_await follow_groups(watch_, source_, view_, none);
    watch_.note("copying offsets", copied);
    co_return ends;
  }

  Task<Status> force() {
    CO_TRY(select());
    if (is_blocked()) co_return ok();
    for (const TopicStep& step : read_only_)
      add_bounded(
          response_.warnings,
          "Topic " + step.expected.value_or(MirroredTopic()).name +
              " accepts writes again. If the standby has taken over, they are saved and truncated when it returns.");
    CO_TRY(co_await context_.step_topics(read_only_));
    if (topics_.empty()) co_return ok();
    const std::optional<Result<Ends>> asked = co_await within(*context_.loop, seconds(3), ask_once_more());
    const bool is_reachable = asked && asked->has_value();
    ++watch_.final_group_copies;
    survey_ = co_await watch_.survey();
    CO_TRY(refresh());
    if (!is_reachable)
      response_.warnings.emplace_back("The source cannot be reached, so more may be missing than is known here.");
    const Ends& ends = is_reachable ? **asked : watch_.source_ends;
    for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
      const std::string name = name_of(entry.name, index);
      if (report == nullptr)
        return add_bounded(response_.warnings, "Partition " + name + " has no leader that reports.");
      const Offset end = std::max(offset_in(ends, entry.id, index), report->source_end);
      if (end > report->log_end)
        add_bounded(response_.warnings, "Partition " + name + " lacks offsets " + text_of(report->log_end) + " to " +
                                            text_of(end.previous()) + ".");
      if (report->open_producer != kNoProducerId)
        add_bounded(response_.warnings, "The open transaction of " + name_of(watch_, report->open_producer) + " in " +
                                            name + " is aborted.");
    });
    // A source that is down now is asked later whether it can follow.
    const bool may_follow = !request_.keeps_source && (watch_.source_has_mirrors || !watch_.has_reached_source);
    std::vector<TopicStep> steps;
    for (const MirroredTopic* const entry : topics_)
      steps.push_back(promoting(*entry, context_.clock->wall_ms(), true, may_follow ? Message::follow : Message::none));
    co_return co_await commit(std::move(steps));
  }

  // Waits a moment until the topics are writable and the source knows. The background task does the rest.
  Task<Status> finish() {
    const metadata::ImagePointer image = context_.image();
    if (const Mirror* const mirror = find_mirror(*image, watch_.name);
        mirror != nullptr && is_for_all() && read_only_.empty()) {
      Mirror next = *mirror;
      next.is_finished = true;
      if (!mirror->is_finished) {
        CO_TRY(co_await context_.set_mirror(*mirror, std::move(next)));
      }
    }
    for (const TimePoint end = context_.clock->now() + seconds(3); context_.clock->now() < end;) {
      survey_ = co_await watch_.survey();
      const Result<bool> are_known = co_await record_ends(watch_, *survey_);
      if (are_known && *are_known) break;
      co_await context_.sleep(kPoll / 4);
    }
    if (switch_until_ms_ != 0) co_await within(*context_.loop, seconds(3), settle_with_source(watch_, source_));
    co_return ok();
  }

  Watch& watch_;
  const Context& context_;
  const Request request_;
  const Selection selection_;
  Source source_;
  SourceView view_;
  metadata::ImagePointer image_;
  std::vector<const MirroredTopic*> topics_;  // in image_
  std::vector<TopicStep> read_only_;          // that end this stage
  SurveyPointer survey_;
  Timestamp switch_until_ms_ = 0;  // set if the source is asked to refuse writes
  Response response_;
};

}  // namespace

Task<Result<Response>> promote(Watch& watch, Request request) {
  CO_TRY_ASSIGN(Selection selection, selection_of(request));
  // In a disaster, an earlier attempt may be waiting for the source. It fails once the topics have changed.
  if (watch.is_promoting && !request.force) {
    Response response;
    response.obstacles.emplace_back("Another promotion of this mirror is in progress.");
    co_return response;
  }
  Promotion promotion(watch, std::move(request), std::move(selection));
  co_return co_await promotion.run();
}

Task<Status> release_topics(Watch& watch) {
  const metadata::ImagePointer image = watch.context.image();
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) steps.push_back({*entry, std::nullopt});
  co_return co_await watch.context.step_topics(std::move(steps));
}

Task<Result<bool>> record_ends(Watch& watch, const Survey& survey) {
  const metadata::ImagePointer image = watch.context.image();
  std::vector<TopicStep> steps;
  bool are_known = true;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    if (topic == nullptr || entry->stage != Stage::promoted || !entry->ends.empty()) continue;
    MirroredTopic next = *entry;
    while (next.ends.size() < topic->partitions.size()) {
      const PartitionReport* const report =
          survey.find(entry->id, PartitionIndex{static_cast<int32_t>(next.ends.size())});
      // Until the copied records are committed, another leader may have fewer.
      if (report == nullptr || report->role != metadata::MirrorRole::none ||
          report->leader_epoch < first_epoch_of(*topic) || report->inherited_end > report->high_watermark) {
        break;
      }
      next.ends.push_back(report->inherited_end);
    }
    if (next.ends.size() < topic->partitions.size()) are_known = false;
    if (next.ends.size() == topic->partitions.size()) steps.push_back({*entry, std::move(next)});
  }
  CO_TRY(co_await watch.context.step_topics(std::move(steps)));
  co_return are_known;
}

}  // namespace millrace::mirror
