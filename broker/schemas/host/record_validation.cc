#include "broker/schemas/host/record_validation.h"

#include "broker/metadata/config/schemas_config.h"
#include "broker/schemas/store/entry.h"

namespace millrace::schemas {

using storage::SchemaTag;

RecordValidation::RecordValidation(Registry* registry, const metadata::TopicImage& topic, bool is_settled)
    : registry_(registry), is_settled_(is_settled) {
  for (size_t i = 0; i < sides_.size(); ++i) {
    const metadata::ValidationKeys& keys = metadata::kValidationKeys[i];
    sides_[i].is_covered = keys.is_on_in(topic.config);
    if (!sides_[i].is_covered) continue;
    const auto strategy = topic.config.find(keys.strategy);
    Claim& claim = sides_[i].claim;
    claim.ends_in_record_name = strategy != topic.config.end() && strategy->second.ends_with("RecordNameStrategy");
    if (!claim.ends_in_record_name || strategy->second.ends_with("TopicRecordNameStrategy"))
      claim.subject = topic.name + "-";
    if (!claim.ends_in_record_name) claim.subject += keys.side;
  }
}

void RecordValidation::see(storage::RecordSide side, const SchemaTag& tag, int32_t record) {
  if (registry_ == nullptr || bad_record_ >= 0) return;
  Side& one = sides_[static_cast<size_t>(side)];
  const bool is_guid = tag.id == SchemaTag::kGuid;
  if (tag.id != SchemaTag::kNone) {
    SchemaTag& seen = one.seen[(is_guid ? std::hash<Uuid>{}(tag.guid) : static_cast<size_t>(tag.id)) % one.seen.size()];
    if (seen.id == tag.id && (!is_guid || seen.guid == tag.guid)) return;
    one.claim.tag = seen = tag;
    const std::optional<bool> holds = registry_->holds(one.claim);
    if (holds == true) return;
    if (!is_settled_ || !holds) {
      if (doubts.size() < kDoubtsMax && one.doubted.emplace(tag.id, is_guid ? tag.guid : Uuid()).second)
        doubts.push_back(one.claim);
      return;
    }
  }
  bad_record_ = record;
  const metadata::ValidationKeys& keys = metadata::kValidationKeys[static_cast<size_t>(side)];
  problem_ = "the " + std::string(keys.side) + " of record " + std::to_string(record);
  if (tag.id == SchemaTag::kNone) {
    problem_ += " has no schema ID, which " + std::string(keys.enable) + " requires: use a schema registry serializer";
  } else {
    problem_ += " has schema " + (is_guid ? guid_text(tag.guid) : std::to_string(tag.id)) +
                ", which is not registered under the subject " + one.claim.subject +
                (one.claim.ends_in_record_name ? "<record name>" : "");
  }
}

Status RecordValidation::verdict(std::vector<int32_t>* bad) {
  if (registry_ == nullptr) {
    return Error{Errc::policy_violation,
                 "the topic validates schema IDs, but the schema registry is off: set millrace.schemas.listener, or "
                 "remove the topic's confluent.key.schema.validation and confluent.value.schema.validation"};
  }
  if (bad_record_ < 0) return doubts.empty() ? ok() : Status(Errc::would_block);
  registry_->count_refused_batch();
  if (bad != nullptr) bad->push_back(bad_record_);
  return Error{Errc::invalid_record, problem_};
}

}  // namespace millrace::schemas
