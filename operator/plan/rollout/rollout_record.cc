#include "operator/plan/rollout/rollout_record.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/desired/names.h"
#include "operator/desired/recent_results.h"

namespace millrace::plan {

namespace {

using kube::Json;

constexpr size_t kAnnotationsMax = 6;  // that a thread remembers of each kind

std::optional<Revision> revision_in(Json made) {
  Revision revision{kube::Object(made.is_object() ? std::move(made) : Json::object())};
  const bool is_whole = revision.made.has({"from", "spec"}) && revision.made.has({desired::kConfigFile});
  if (!is_whole || revision.hash().empty()) return std::nullopt;
  return revision;
}

std::set<int32_t> brokers_in(const kube::Object& record, const char* name) {
  std::set<int32_t> brokers;
  for (const Json& id : record.json().value(name, Json::array())) {
    if (id.is_number_integer()) brokers.insert(id.get<int32_t>());
  }
  return brokers;
}

std::optional<Revision> read_revision(const std::string& text) {
  return revision_in(Json::parse(text, nullptr, false));
}

std::optional<RolloutRecord> read_record(const std::string& text) {
  const Result<kube::Object> read = kube::Object::parse(text);
  if (!read) return std::nullopt;
  RolloutRecord record;
  record.read(*read);
  record.revision = read->text_at({"revision"});
  record.previous = revision_in(read->json().value("previous", Json()));
  record.has_served = read->has({"served"});
  record.serving_ms = read->number_at({"servingMs"}, -1);
  record.has_crashed = read->has({"crashed"});
  record.level = read->number_at({"level"}, -1);
  record.previous_level = read->number_at({"previousLevel"}, -1);
  record.change = read->text_at({"change"});
  record.healthy = brokers_in(*read, "healthy");
  record.served = brokers_in(*read, "servedBy");
  record.first_new = static_cast<int32_t>(read->number_at({"firstNew"}, record.first_new));
  record.missing_ms = read->number_at({"missingMs"}, -1);
  record.quorum_ms = read->number_at({"quorumMs"});
  for (const Json& one : read->at({"crashes"}))
    record.crashes.push_back({kube::text_at(one, {"pod"}), kube::number_at(one, {"atMs"}), one.contains("own")});
  return record;
}

}  // namespace

std::optional<Revision> Revision::of(const kube::Object* config_map) {
  if (config_map == nullptr) return std::nullopt;
  return desired::recently_read<read_revision, kAnnotationsMax>(config_map->annotation(desired::kMadeAs));
}

std::string Revision::hash() const {
  return made.text_at({"template", "metadata", "annotations", desired::kTemplateHash});
}

std::string Revision::image() const {
  for (const Json& one : made.at({"template", "spec", "containers"})) {
    if (kube::text_at(one, {"name"}) == desired::kContainer) return kube::text_at(one, {"image"});
  }
  return "";
}

const Json& Revision::from() const { return made.json()["from"]; }

Json Revision::user_template() const { return made.json().value("/from/spec/template"_json_pointer, Json()); }

bool differ_in(const Revision& a, const Revision& b, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&](auto name) { return a.made.at({"from", name}) != b.made.at({"from", name}); });
}

std::optional<RolloutRecord> RolloutRecord::of(const kube::Object* config_map) {
  if (config_map == nullptr) return std::nullopt;
  std::optional<RolloutRecord> record =
      desired::recently_read<read_record, kAnnotationsMax>(config_map->annotation(desired::kRollout));
  if (!record) return std::nullopt;
  const std::optional<Revision> present = Revision::of(config_map);
  if (!present || (record->is_rolled_back() && !record->previous)) return std::nullopt;
  if (present->hash() != (record->is_rolled_back() ? record->previous->hash() : record->revision)) return std::nullopt;
  return record;
}

std::string RolloutRecord::to_text() const {
  Json all{{"revision", revision}, {"healthy", healthy}, {"firstNew", first_new}};
  write(all);
  if (!served.empty()) all["servedBy"] = served;
  if (missing_ms >= 0) all["missingMs"] = missing_ms;
  if (quorum_ms != 0) all["quorumMs"] = quorum_ms;
  for (const SeenCrash& crash : crashes) {
    Json one{{"pod", crash.pod_uid}, {"atMs", crash.at_ms}};
    if (crash.is_own) one["own"] = true;
    all["crashes"].push_back(std::move(one));
  }
  if (previous) all["previous"] = previous->made.json();
  if (has_served) all["served"] = true;
  if (serving_ms >= 0) all["servingMs"] = serving_ms;
  if (has_crashed) all["crashed"] = true;
  if (level >= 0) all["level"] = level;
  if (previous_level >= 0) all["previousLevel"] = previous_level;
  if (has_failed()) all["change"] = change;
  return all.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace millrace::plan
