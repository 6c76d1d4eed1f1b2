// Promotion: the steps that planned and forced promotions share.
#include "broker/mirror/control/promotion.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/recovery.h"

namespace millrace::mirror {

void add_bounded(std::vector<std::string>& lines, std::string line) {
  constexpr size_t kLinesMax = 20;
  if (std::find(lines.begin(), lines.end(), line) != lines.end()) return;
  if (lines.size() < kLinesMax)
    lines.push_back(std::move(line));
  else if (lines.size() == kLinesMax)
    lines.emplace_back("There are more.");
}

TopicStep promoting(const MirroredTopic& entry, Timestamp now_ms, bool is_forced, MirroredTopic::Message message) {
  using Message = MirroredTopic::Message;
  ENSURE(entry.stage == Stage::copying || (entry.stage == Stage::saving && is_forced));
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

Task<Result<Response>> Promotion::run() {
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

bool is_for_all(const Request& request) {
  return request.topic_names.empty() && (request.topic_pattern.empty() || request.topic_pattern == ".*");
}

Offset offset_in(const Ends& ends, const Uuid& topic, PartitionIndex index) {
  const auto found = ends.find(topic);
  if (found == ends.end()) return kNoOffset;
  return static_cast<size_t>(index.value()) < found->second.size() ? found->second[static_cast<size_t>(index.value())]
                                                                   : Offset{0};
}

Result<PromotionChoice> choose_promoted(const metadata::ClusterImage& image, const Watch& watch, const Request& request,
                                        const Selection& selection, Response& response) {
  PromotionChoice choice;
  bool is_known = is_for_all(request);
  for (const MirroredTopic* const entry : topics_of(image, watch.name)) {
    if (!selection.has(entry->name) || image.find_topic(entry->id) == nullptr || entry->stage == Stage::receiving)
      continue;
    is_known = true;
    if (entry->role() == metadata::MirrorRole::copy) choice.topics.push_back(entry);
    if (entry->stage == Stage::read_only && request.force) choice.read_only.push_back({*entry, std::nullopt});
    if (entry->stage == Stage::read_only && !request.force)
      add_bounded(response.obstacles,
                  "Topic " + entry->name +
                      " is read-only, because the standby takes over. If the standby is gone, use --force.");
    if (entry->stage == Stage::truncating || (entry->stage == Stage::saving && !request.force))
      add_bounded(response.obstacles,
                  "The replicas of topic " + entry->name + " are being truncated. --topics can promote the others.");
  }
  for (std::string& line : deleted_copies(image, watch.name, selection))
    add_bounded(response.warnings, std::move(line));
  const Mirror* const mirror = find_mirror(image, watch.name);
  if (mirror == nullptr) return Errc::conflict;
  for (const auto& [name, why] : watch.skipped) {
    if (!selection.has(name)) continue;
    is_known = true;
    add_bounded(request.force || mirror->is_finished ? response.warnings : response.obstacles,
                "Topic " + printable(name) + " is not copied: " + why + ".");
  }
  if (!is_known) return Error{Errc::invalid_config, "mirror " + watch.name + " has no such topics"};
  return choice;
}

Task<Status> Promotion::select() {
  // A tenant's pattern can be costly, so it is turned into names first.
  const metadata::ImagePointer before = context_.image();
  const Mirror* const mirror = find_mirror(*before, watch_.name);
  Selection selection = selection_;
  if (mirror != nullptr && mirror->properties.contains(protocol::mirror_property::kTenantPrefixes) &&
      !is_for_all(request_)) {
    std::vector<std::string> known;
    for (const MirroredTopic* const entry : topics_of(*before, watch_.name)) known.push_back(entry->name);
    for (const auto& each : watch_.skipped) known.push_back(each.first);
    std::vector<std::string_view> names(known.begin(), known.end());
    const std::function<bool(std::string_view)> selects = [this](std::string_view name) {
      return selection_.has(name);
    };
    const std::set<std::string_view> selected =
        co_await select_names(context_, std::move(names), /*is_tenant=*/true, selects);
    selection = Selection();
    for (const std::string_view name : selected) selection.names.emplace(name);
    const metadata::ImagePointer now = context_.image();
    const Mirror* const after = find_mirror(*now, watch_.name);
    if (after == nullptr || after->properties != mirror->properties || after->owner != mirror->owner)
      co_return Errc::conflict;
  }
  image_ = context_.image();
  topics_.clear();
  CO_TRY_ASSIGN(PromotionChoice choice, choose_promoted(*image_, watch_, request_, selection, response_));
  topics_ = std::move(choice.topics);
  read_only_ = std::move(choice.read_only);
  co_return ok();
}

// Takes the present entries of the selected topics.
Status Promotion::refresh() {
  const metadata::ImagePointer image = context_.image();
  std::vector<const MirroredTopic*> topics;
  for (const MirroredTopic* const entry : topics_) {
    const MirroredTopic* const now = find_mirrored(*image, entry->id);
    if (now == nullptr || now->stage != entry->stage || image->find_topic(entry->id) == nullptr) return Errc::conflict;
    topics.push_back(now);
  }
  topics_ = std::move(topics);
  image_ = image;
  return ok();
}

Task<Status> Promotion::look_at_source(bool with_topics) {
  CO_TRY(co_await watch_.prepare(source_));
  CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
  CO_TRY_ASSIGN(watch_.source_has_mirrors, co_await source_.has_mirrors());
  if (!with_topics) co_return ok();
  ++watch_.final_config_readings;
  co_return co_await follow_topics(watch_, source_, view_, true);
}

std::set<std::string> groups_beyond_ends(const std::vector<GroupHere>& groups, const Survey& survey) {
  std::set<std::string> names;
  for (const GroupHere& group : groups) {
    for (const auto& [index, position] : group.positions) {
      const PartitionReport* const report = survey.find(group.topic, index);
      if (report != nullptr && position.offset > report->log_end) names.insert(printable(group.group));
    }
  }
  return names;
}

std::set<std::string> groups_behind_source(const Watch& watch, std::vector<Uuid> topics) {
  std::ranges::sort(topics);
  std::set<std::string> names;
  for (const auto& [name, group] : watch.groups) {
    for (const auto& [id, position] : group.positions) {
      const bool is_copied = position.copied && position.copied->offset == position.at_source.offset;
      if (group.is_selected && !is_copied && std::ranges::binary_search(topics, id.first))
        names.insert(printable(name));
    }
  }
  return names;
}

// No group skips or repeats records silently: each has the source's offset, which exists here, or gets a warning.
Task<Done> Promotion::name_misplaced_groups() {
  std::vector<Uuid> ids;
  for (const MirroredTopic* const entry : topics_) ids.push_back(entry->id);
  const auto here = co_await within(*context_.loop, std::chrono::seconds(2), offsets_here(context_, ids));
  std::set<std::string> outside, ahead;
  if (here && *here) {
    outside = groups_beyond_ends(**here, *survey_);
  } else {
    add_bounded(response_.warnings, "The offsets of groups cannot be checked, because a coordinator is not ready.");
  }
  if (request_.force) ahead = groups_behind_source(watch_, ids);
  const auto warn = [&](const std::string& words, const std::set<std::string>& groups) {
    if (!groups.empty()) response_.warnings.push_back(message_of({Errc::io, words + join(groups, ", ") + "."}));
  };
  warn("These groups have offsets beyond the last record, and can skip new ones unless you reset them: ", outside);
  warn("These groups lack their last offsets at the source, and may read records again: ", ahead);
  co_return {};
}

Task<Status> Promotion::commit(std::vector<TopicStep> steps) {
  ENSURE(!is_blocked());
  CO_TRY(co_await context_.step_topics(std::move(steps)));
  for (const MirroredTopic* const entry : topics_) response_.promoted.push_back(entry->name);
  kLog.info("promoted the topics of a mirror",
            {{"mirror", watch_.name}, {"topics", topics_.size()}, {"forced", request_.force}});
  co_return ok();
}

// Waits a moment until the topics are writable and the source knows. The background task does the rest.
Task<Status> Promotion::finish() {
  const metadata::ImagePointer image = context_.image();
  const bool is_idle_primary = watch_.is_copied_by_source && topics_of(*image, watch_.name).empty();
  if (const Mirror* const mirror = find_mirror(*image, watch_.name);
      mirror != nullptr && is_for_all(request_) && read_only_.empty() && !is_idle_primary) {
    Mirror next = *mirror;
    next.is_finished = true;
    if (!mirror->is_finished) {
      CO_TRY(co_await context_.set_mirror(*mirror, std::move(next)));
    }
    const metadata::ImagePointer now = context_.image();
    for (const MirroredTopic* const entry : topics_of(*now, watch_.name)) {
      if (entry->stage != MirroredTopic::Stage::copying || now->find_topic(entry->id) == nullptr ||
          std::ranges::count(response_.promoted, entry->name) > 0)
        continue;
      // Other warnings must not crowd this one out.
      response_.warnings.push_back("Topic " + entry->name +
                                   " has appeared meanwhile. It is still a copy, but its ACLs no longer follow the "
                                   "source. Promote the mirror again.");
      break;
    }
  }
  for (const TimePoint end = context_.clock->now() + std::chrono::seconds(3); context_.clock->now() < end;) {
    survey_ = co_await watch_.survey();
    const Result<bool> are_known = co_await record_ends(watch_, *survey_);
    if (are_known && *are_known) break;
    co_await context_.sleep(kPoll / 4);
  }
  if (switch_until_ms_ != 0)
    co_await within(*context_.loop, std::chrono::seconds(3), settle_with_source(watch_, source_));
  co_return ok();
}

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

std::optional<std::vector<Offset>> inherited_ends(const metadata::TopicImage& topic, const Survey& survey) {
  std::vector<Offset> ends;
  while (ends.size() < topic.partitions.size()) {
    const PartitionReport* const report = survey.find(topic.id, PartitionIndex{static_cast<int32_t>(ends.size())});
    // Until the copied records are committed, another leader may have fewer.
    if (report == nullptr || report->role != metadata::MirrorRole::none ||
        report->leader_epoch < first_epoch_of(topic) || report->inherited_end > report->high_watermark) {
      return std::nullopt;
    }
    ends.push_back(report->inherited_end);
  }
  return ends;
}

Task<Result<bool>> record_ends(Watch& watch, const Survey& survey) {
  const metadata::ImagePointer image = watch.context.image();
  std::vector<TopicStep> steps;
  bool are_known = true;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    if (topic == nullptr || entry->stage != Stage::promoted || !entry->ends.empty()) continue;
    std::optional<std::vector<Offset>> ends = inherited_ends(*topic, survey);
    are_known = are_known && ends.has_value();
    if (!ends) continue;
    MirroredTopic next = *entry;
    next.ends = *std::move(ends);
    steps.push_back({*entry, std::move(next)});
  }
  CO_TRY(co_await watch.context.step_topics(std::move(steps)));
  co_return are_known;
}

}  // namespace millrace::mirror
