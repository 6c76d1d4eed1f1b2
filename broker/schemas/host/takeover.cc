#include "broker/schemas/host/takeover.h"

#include <algorithm>

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::schemas {
namespace {

bool imports_schemas(const metadata::Mirror& mirror) {
  return !mirror.is_finished && mirror.properties.contains(protocol::mirror_property::kSchemasUrl);
}

bool imports_into(const metadata::Mirror& mirror, std::string_view context) {
  const auto name = mirror.properties.find(protocol::mirror_property::kSchemasContext);
  return imports_schemas(mirror) && (name == mirror.properties.end() || context == ":." + name->second + ":" ||
                                     context.starts_with(":." + name->second + "."));
}

// Whether the cluster continues another one whose registry has not arrived here.
bool lacks_inherited_schemas(const metadata::ClusterImage& image, const Store& store) {
  if (store.takeover().id > 0 || store.highest_id("") >= kSkippedIds) return false;
  const bool is_new = store.highest_ids().empty();
  for (const auto& [id, entry] : mirrors_of(image).topics) {
    const metadata::Mirror* const mirror = entry->was_forced ? find_mirror(image, entry->mirror) : nullptr;
    if (mirror != nullptr && (is_new || mirror->properties.contains(protocol::mirror_property::kSchemasUrl)))
      return true;
  }
  if (!is_new) return false;
  for (const auto& [name, topic] : image.topics()) {
    if (first_epoch_of(*topic).value() > 0 && mirror_role(image, topic->id) == metadata::MirrorRole::none) return true;
  }
  return false;
}

}  // namespace

std::vector<NewRecord> takeover_records(const metadata::ClusterImage& image, const Store& store, io::Random& random) {
  constexpr int64_t kTakeoversMax = 100;
  const metadata::TopicImage* const topic = image.find_topic(metadata::kSchemasTopic);
  if (topic == nullptr) return {};
  const LeaderEpoch first_epoch = first_epoch_of(*topic);
  const Store::Takeover& last = store.takeover();
  std::vector<NewRecord> records;
  if (first_epoch.value() <= 0 ? !lacks_inherited_schemas(image, store) : first_epoch.value() == last.epoch)
    return records;
  // The epochs also count takeovers whose records have not arrived here. Each has given out the IDs after its own gap.
  const int64_t takeovers = (int64_t{first_epoch.value()} - last.epoch) / metadata::kPromotionEpochStep;
  int32_t gap = kSkippedIds * static_cast<int32_t>(std::clamp<int64_t>(takeovers, 1, kTakeoversMax));
  // Only a planned promotion has no rival. A backup can be restored many times, and nothing tells one cluster of the
  // others, so each continues at a random place.
  const metadata::MirroredTopic* const copy = find_mirrored(image, topic->id);
  if (copy == nullptr || copy->was_forced || takeovers != 1) {
    constexpr int32_t kRandomGapMax = 100'000'000, kPartOfTheRest = 16;
    int32_t highest = last.id;
    for (const auto& each : store.highest_ids()) highest = std::max(highest, each.second);
    const int32_t range = std::clamp((INT32_MAX - highest) / kPartOfTheRest, 1, kRandomGapMax);
    gap += static_cast<int32_t>(random.below(static_cast<uint64_t>(range)));
  }
  for (const auto& each : store.highest_ids())
    records.push_back(highest_id_record(each.first, id_after_gap(store.highest_id(each.first), gap)));
  records.push_back(
      {Key{Key::Kind::noop, std::string(kTakeoverSubject)}.text(),
       JsonObject().number("epoch", first_epoch.value()).number("id", id_after_gap(last.id, gap)).finish()});
  return records;
}

std::string objection_of_mirrors(const metadata::ClusterImage& image, const Call& call, const Forwarded& forwarded) {
  if (call.route.handler == copy_from_mirror) {
    const metadata::Mirror* const mirror = find_mirror(image, call.parameter("mirror"));
    const bool is_of_mirror = forwarded.listener.empty() && mirror != nullptr && imports_schemas(*mirror);
    return is_of_mirror ? "" : "Only a mirror that imports schemas can send this request.";
  }
  if (call.route.handler != register_version) return "";
  for (const auto& [name, mirror] : mirrors_of(image).by_name) {
    if (!imports_into(*mirror, context_of(call.changed))) continue;
    return "Mirror " + name +
           " imports the schemas of this context. Register the schema at its source, or promote the whole mirror "
           "first.";
  }
  return "";
}

}  // namespace millrace::schemas
