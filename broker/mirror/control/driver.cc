#include "broker/mirror/control/driver.h"

#include <algorithm>

#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kThoroughEvery = seconds(8);  // settings, ACLs and quotas

}  // namespace

bool needs_source(const metadata::ClusterImage& image, const std::string& mirror, Timestamp now_ms) {
  const std::vector<const MirroredTopic*> topics = topics_of(image, mirror);
  return find_mirror(image, mirror) != nullptr &&
         (!find_mirror(image, mirror)->is_finished ||
          std::any_of(topics.begin(), topics.end(),
                      [&](const MirroredTopic* entry) {
                        return entry->message != MirroredTopic::Message::none || is_watched(image, *entry, now_ms);
                      }) ||
          // The standby must be seen without a revoked permission, or that could never be granted again.
          (std::ranges::any_of(topics,
                               [&](const MirroredTopic* entry) {
                                 return entry->is_followed && image.find_topic(entry->id) != nullptr;
                               }) &&
           !revoked_acls(image, *find_mirror(image, mirror)).empty()));
}

Task<Done> sample_ends(Watch& watch, Source& source, const SourceView& view) {
  const metadata::ImagePointer image = watch.context.image();
  std::vector<const MirroredTopic*> topics = topics_of(*image, watch.name);
  std::erase_if(
      topics, [&](const MirroredTopic* entry) { return !is_watched(*image, *entry, watch.context.clock->wall_ms()); });
  watch.source_ends = co_await source.offsets(view, topics, Bound::end);
  co_return {};
}

Driver::Driver(const Context& context, SettingsStore& settings, std::string mirror)
    : watch_(std::make_shared<Watch>(context, settings, std::move(mirror))) {
  loops_.add(follow_source());
  loops_.add(follow_offsets());
  loops_.add(maintain());
  loops_.add(follow_schemas(*watch_));
}

// A large source gets a pause that is several times as long as the round has taken.
Task<Done> Driver::pause(TimePoint began, Duration at_least) {
  const Context& context = watch_->context;
  const TimePoint end =
      context.clock->now() + std::clamp<Duration>(2 * (context.clock->now() - began), at_least, seconds(5));
  for (const uint64_t wakes = wakes_; wakes_ == wakes && context.clock->now() < end;)
    co_await context.sleep(milliseconds(50));
  co_return {};
}

Task<Status> Driver::follow_source_once(Source& source, bool is_thorough) {
  Watch& watch = *watch_;
  const Status prepared = co_await watch.prepare(source);
  watch.lacks_settings = !prepared && prepared.error().code == Errc::not_found;
  CO_TRY(prepared);
  CO_TRY_ASSIGN(SourceView found, co_await source.view(std::nullopt));
  CO_TRY_ASSIGN(watch.source_has_mirrors, co_await source.has_mirrors());
  const auto view = std::make_shared<const SourceView>(std::move(found));
  view_ = view;
  watch.has_reached_source = true;
  watch.source_failure.reset();
  Status told = ok();
  if (is_thorough) told = co_await release_forgotten_topics(watch, source);
  const Status settled = co_await settle_with_source(watch, source);
  watch.note("telling the source of a switch", settled ? told : settled);
  CO_TRY(source.check_rights());  // so that it notices the next pause, too
  const metadata::ImagePointer image = watch.context.image();
  const Mirror* const mirror = find_mirror(*image, watch.name);
  if (mirror != nullptr && !mirror->is_paused) {
    const Status topics = co_await follow_topics(watch, source, *view, is_thorough);
    watch.note("following the topics", topics);
  }
  if (mirror != nullptr && !mirror->is_paused && is_thorough) {
    const Status access = co_await follow_access(watch, source);
    watch.note("copying ACLs", access);
    const Status configs = co_await follow_group_configs(watch, source);
    watch.note("copying the configurations of groups", configs);
    co_await name_applications(watch, source, *view);
  }
  co_await sample_ends(watch, source, *view);
  co_return ok();
}

Task<Done> Driver::follow_source() {
  const Context& context = watch_->context;
  Source source(context);
  uint64_t wakes = wakes_;
  for (TimePoint thorough_at = context.clock->now();;) {
    const TimePoint began = context.clock->now();
    if (needs_source(*context.image(), watch_->name, context.clock->wall_ms())) {
      const bool is_thorough = std::exchange(wakes, wakes_) != wakes_ || began >= thorough_at;
      const Status done = co_await follow_source_once(source, is_thorough);
      if (done && is_thorough) thorough_at = began + kThoroughEvery;
      if (!done && !watch_->source_failure)
        kLog.warn("a mirror cannot reach its source", {{"mirror", watch_->name}, {"why", message_of(done.error())}});
      if (!done) watch_->source_failure = done.error();
      if (!done) view_.reset();
    } else {
      source.use(nullptr);
      view_.reset();
      watch_->source_failure.reset();
      watch_->problems.clear();
      watch_->skipped.clear();
      watch_->groups.clear();
      watch_->source_ends.clear();
    }
    if (wakes == wakes_ || !view_) co_await pause(began, seconds(1));
  }
}

Task<Done> Driver::follow_offsets() {
  constexpr Duration kRepeatEvery = std::chrono::minutes(1);  // an offset here may have been deleted, or may expire
  Watch& watch = *watch_;
  const std::set<Uuid> none;
  Source source(watch.context);
  for (TimePoint repeat_at = watch.context.clock->now() + kRepeatEvery;;) {
    const TimePoint began = watch.context.clock->now();
    const std::shared_ptr<const SourceView> view = view_;
    const metadata::ImagePointer image = watch.context.image();
    const Mirror* const mirror = find_mirror(*image, watch.name);
    if (began >= repeat_at) {
      repeat_at = began + kRepeatEvery;
      watch.looks_for_deleted_groups = true;
      for (auto& group : watch.groups) {
        for (auto& position : group.second.positions) {
          if (mirror_role(*image, position.first.first) == metadata::MirrorRole::copy) position.second.copied.reset();
        }
      }
    }
    if (view == nullptr) source.use(nullptr);
    if (view != nullptr && mirror != nullptr && !mirror->is_paused) {
      Status done = co_await watch.prepare(source);
      if (done) done = co_await follow_groups(watch, source, *view, none);
      if (done || done.error().code != Errc::would_block) watch.note(kCopyingOffsets, done);
    }
    co_await pause(began, milliseconds(700));
  }
}

Task<Status> Driver::store_notes() {
  Watch& watch = *watch_;
  const metadata::ImagePointer image = watch.context.image();
  const std::map<Uuid, std::string> notes = watch.new_notes;
  std::vector<TopicStep> steps;
  for (const auto& note : notes) {
    const MirroredTopic* const entry = find_mirrored(*image, note.first);
    if (entry == nullptr) continue;
    MirroredTopic next = *entry;
    add_note(next, note.second);
    steps.push_back({*entry, std::move(next)});
  }
  CO_TRY(co_await watch.context.step_topics(std::move(steps)));
  std::erase_if(watch.new_notes,
                [&](const auto& each) { return notes.contains(each.first) && notes.at(each.first) == each.second; });
  co_return ok();
}

void Driver::measure() {
  constexpr size_t kSamples = 15;
  Watch& watch = *watch_;
  const metadata::ImagePointer image = watch.context.image();
  if (find_mirror(*image, watch.name) == nullptr) return;
  const TimePoint now = watch.context.clock->now();
  bool is_complete = true;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    const auto reports = watch.last_survey->topics.find(entry->id);
    if (topic != nullptr && entry->stage == Stage::copying)
      is_complete = is_complete && reports != watch.last_survey->topics.end() &&
                    reports->second.size() == topic->partitions.size();
  }
  watch.unreported_since = is_complete ? std::nullopt : std::optional(watch.unreported_since.value_or(now));
  const Response::MirrorStatus status = status_of(watch, *image, false);
  // The lag grows by leaps when topics are added.
  const size_t topics = std::exchange(topic_count_, status.topics.size());
  if (status.bytes_per_second <= 0 || !is_complete || topics != topic_count_) watch.lag_history.clear();
  if (status.lag_records >= 0 && is_complete) watch.lag_history.emplace_back(now, status.lag_records);
  if (watch.lag_history.size() > kSamples) watch.lag_history.pop_front();
  std::set<std::string> written;
  for (const Response::TopicStatus& topic : status.topics) {
    if (topic.records_at_source <= 0) continue;
    written.insert(topic.name);
    if (written_at_source_.contains(topic.name)) continue;
    kLog.warn("the source of a promoted topic has records that this cluster lacks",
              {{"mirror", watch.name}, {"topic", topic.name}, {"offsets", topic.records_at_source}});
  }
  written_at_source_ = std::move(written);
}

Task<Done> Driver::maintain() {
  Watch& watch = *watch_;
  while (true) {
    const TimePoint began = watch.context.clock->now();
    const SurveyPointer survey = co_await watch.survey();
    const Result<bool> ends = co_await record_ends(watch, *survey);
    const Status truncated = co_await continue_truncation(watch, *survey);
    watch.note("truncating", truncated);
    const Status gaps = co_await follow_gaps(watch);
    watch.note("noting compacted offsets", gaps);
    const Status stored = co_await store_notes();
    watch.note("storing the status", stored);
    measure();
    const metadata::ImagePointer image = watch.context.image();
    const std::vector<const MirroredTopic*> topics = topics_of(*image, watch.name);
    const bool is_busy = (ends && !*ends) || std::any_of(topics.begin(), topics.end(), [&](const MirroredTopic* entry) {
                           return (entry->stage == Stage::saving || entry->stage == Stage::truncating) &&
                                  image->find_topic(entry->id) != nullptr;
                         });
    co_await pause(is_busy ? watch.context.clock->now() : began, is_busy ? milliseconds(200) : milliseconds(1000));
  }
}

}  // namespace millrace::mirror
