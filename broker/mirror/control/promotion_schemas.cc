// Promotion: the promoted records need their schemas.
#include <algorithm>

#include "broker/metadata/config/schemas_config.h"
#include "broker/mirror/control/promotion.h"

namespace millrace::mirror {
namespace {

constexpr Duration kSchemasPatience = std::chrono::seconds(6);

// The entry of `_schemas`, if it has come from the same cluster as the topics of the mirror.
const MirroredTopic* find_copied_schemas(const metadata::ClusterImage& image, const std::string& name) {
  const metadata::TopicImage* const topic = image.find_topic(metadata::kSchemasTopic);
  const MirroredTopic* const entry = topic == nullptr ? nullptr : find_mirrored(image, topic->id);
  const Mirror* const mirror = find_mirror(image, name);
  if (entry == nullptr || mirror == nullptr) return nullptr;
  return find_mirror(image, entry->mirror)->source_cluster == mirror->source_cluster ? entry : nullptr;
}

}  // namespace

Task<Status> Promotion::import_last_schemas(const Ends& ends, Duration patience) {
  if (!imports_schemas(find_mirror(*image_, watch_.name))) co_return ok();
  SchemaPasses& passes = watch_.schema_passes;
  const TimePoint now = context_.clock->now();
  if (passes.wanted_for != ends || now - passes.awaited_at > std::chrono::minutes(1)) passes.wanted = passes.begun + 1;
  passes.wanted_for = ends;
  passes.awaited_at = now;
  while (passes.ended < passes.wanted) {
    if (context_.clock->now() >= now + patience)
      co_return Error{Errc::timed_out, "The last import of the schemas has not ended."};
    co_await context_.sleep(kPoll);
  }
  passes.wanted_for.reset();
  if (passes.outcome) co_return ok();
  co_return Error{Errc::io, "The schemas are incomplete: " + message_of(passes.outcome.error()) + "."};
}

// For topics that are promoted before `_schemas`.
Task<Status> Promotion::wait_for_schemas_topic() {
  const MirroredTopic* const entry = find_copied_schemas(*image_, watch_.name);
  if (entry == nullptr || entry->mirror != watch_.name || entry->role() != metadata::MirrorRole::copy ||
      selection_.has(entry->name))
    co_return ok();
  const std::vector<const MirroredTopic*> topics(1, entry);
  const Ends ends = co_await source_.offsets(view_, topics, Bound::end);
  const Offset end = offset_in(ends, entry->id, PartitionIndex{0});
  for (const TimePoint deadline = context_.clock->now() + kSchemasPatience;
       end != kNoOffset && context_.clock->now() < deadline;) {
    const SurveyPointer survey = co_await watch_.survey();
    const PartitionReport* const report = survey->find(entry->id, PartitionIndex{0});
    if (report != nullptr && report->halt != Halt::none) break;
    if (report != nullptr && report->is_checked && report->high_watermark >= end) co_return ok();
    co_await context_.sleep(kPoll);
  }
  co_return Error{Errc::io, "The copy of _schemas is incomplete, so records could lack their schemas."};
}

Task<Status> Promotion::bring_schemas(const Ends& ends) {
  CO_TRY(co_await import_last_schemas(ends, kSchemasPatience));
  if (!has_schema_registry(context_.config)) co_return ok();
  CO_TRY(co_await wait_for_schemas_topic());
  warn_of_schemas();
  co_return ok();
}

Task<Done> Promotion::try_to_bring_schemas() {
  const Ends unknown;
  const Status imported = co_await import_last_schemas(unknown, std::chrono::seconds(2));
  if (!imported) response_.warnings.push_back(imported.error().context + " Some records may lack their schemas.");
  if (has_schema_registry(context_.config)) warn_of_schemas();
  co_return {};
}

void Promotion::warn_of_schemas() {
  const Mirror* const mirror = find_mirror(*image_, watch_.name);
  if (mirror == nullptr || mirror->properties.contains(protocol::mirror_property::kTenantPrefixes)) return;
  const MirroredTopic* const entry = find_copied_schemas(*image_, watch_.name);
  const bool is_copy = entry != nullptr && entry->role() == metadata::MirrorRole::copy;
  const std::vector<const MirroredTopic*> all = topics_of(*image_, watch_.name);
  const auto stays = [&](const MirroredTopic* one) {
    return one->stage == Stage::copying && !selection_.has(one->name) && image_->find_topic(one->id) != nullptr;
  };
  const char* warning = nullptr;
  if (imports_schemas(mirror)) {
    if (!is_for_all(request_)) warning = "Register new schemas at the source until you promote the whole mirror.";
  } else if (is_copy && entry->mirror != watch_.name) {
    warning =
        "Another mirror copies _schemas, and records lack their schemas until it has caught up. The schema registry "
        "stays read-only until you promote _schemas.";
  } else if (is_copy && !selection_.has(entry->name)) {
    warning = "The schema registry stays read-only until you promote _schemas.";
  } else if (is_copy && std::any_of(all.begin(), all.end(), stays)) {
    warning = "Schemas are no longer copied, so the producers that remain at the source must register new ones here.";
  } else if (entry == nullptr && view_.topics.contains(metadata::kSchemasTopic)) {
    warning = "The source has the topic _schemas, but this mirror does not bring its schemas.";
  }
  if (warning != nullptr) add_bounded(response_.warnings, warning);
}

}  // namespace millrace::mirror
