#include "operator/connect/workers/revisions.h"

#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "broker/base/strings.h"
#include "operator/connect/names.h"
#include "operator/kube/text_hash.h"

namespace millrace::kafka_connect {

using kube::Json;

namespace {

constexpr std::array kRevisionFields{"image",     "plugins",    "pluginDelivery", "config",
                                     "resources", "jvmOptions", "logging",        "template"};

std::optional<WorkerRevision> stored_revision(const kube::Object& record, const char* name) {
  if (!record.at({name}).is_object()) return std::nullopt;
  return WorkerRevision{kube::Object(record.at({name}))};
}

WorkerRollout stored_rollout(const kube::Object& stored) {
  WorkerRollout rollout;
  rollout.read(stored);
  rollout.knows_tasks = stored.at({"knowsTasks"}) == true;
  rollout.salt_id = stored.text_at({"saltId"});
  rollout.healthy_ms = stored.number_at({"healthy"}, -1);
  rollout.failing_ms = stored.number_at({"failing"}, -1);
  rollout.missing_ms = stored.number_at({"missing"}, -1);
  rollout.unready_ms = stored.number_at({"unready"}, -1);
  rollout.blocking_ms = stored.number_at({"blocking"}, -1);
  rollout.calm_ms = stored.number_at({"calm"});
  rollout.has_reached_all = stored.at({"reachedAll"}) == true;
  rollout.retries = stored.number_at({"retries"});
  rollout.lost_secret = stored.text_at({"lostSecret"});
  rollout.suspect = stored.text_at({"suspect"});
  const std::string tasks = stored.text_at({"tasks"});
  for (const std::string_view mark : split(tasks, ' ')) {
    if (!mark.empty()) rollout.tasks.emplace(mark);
  }
  return rollout;
}

}  // namespace

WorkerRevision WorkerRevision::of(const api::KafkaConnect& connect) {
  Json chosen = Json::object();
  for (const char* const name : kRevisionFields) {
    if (connect.object.has({"spec", name})) chosen[name] = connect.object.json()["spec"][name];
  }
  return {kube::Object(std::move(chosen))};
}

std::string WorkerRevision::hash() const { return kube::text_hash(fields.json().dump()); }

std::set<std::string> WorkerRevision::used_secrets() const {
  const std::string text = fields.json().value("config", Json()).dump();
  const std::string begin = "${dir:" + std::string(kSecretsDirectory) + "/";
  std::set<std::string> names;
  for (size_t at = text.find(begin); at != std::string::npos; at = text.find(begin, at)) {
    at += begin.size();
    names.insert(text.substr(at, text.find_first_of(":/}\"", at) - at));
  }
  return names;
}

Result<api::KafkaConnect> WorkerRevision::applied_to(const api::KafkaConnect& connect) const {
  if (of(connect).hash() == hash()) return connect;
  Json object = connect.object.json();
  for (const char* const name : kRevisionFields) {
    object["spec"].erase(name);
    if (fields.has({name})) object["spec"][name] = fields.json()[name];
  }
  return api::KafkaConnect::from(kube::Object(std::move(object)));
}

std::string WorkerRevision::change_from(const WorkerRevision& before) const {
  std::vector<std::string> changed;
  for (const char* const name : kRevisionFields) {
    if (fields.at({name}) != before.fields.at({name})) changed.push_back(std::string("spec.") + name);
  }
  return join(changed, ", ");
}

std::string WorkersRecord::why_no_rollback(const api::Rollout& spec) const {
  if (spec.on_failure == "Pause") return std::string(plan::kPauseIsAsked);
  if (rollout->lost_secret.empty()) return "";
  return "the previous spec.config needs Secret " + rollout->lost_secret +
         ", which is missing or no longer in spec.secrets";
}

WorkersRecord WorkersRecord::from(const std::string& text) {
  const kube::Object stored = kube::Object::parse(text).value_or(kube::Object());
  WorkersRecord record{
      stored_revision(stored, "wanted"), stored_revision(stored, "good"), std::nullopt,
      stored.text_at({"restart"}),       stored.text_at({"bootstrap"}),   stored.text_at({"whyNoImageVolumes"})};
  if (record.wanted && record.good && stored.at({"trial"}).is_object())
    record.rollout = stored_rollout(kube::Object(stored.at({"trial"})));
  return record;
}

std::string WorkersRecord::to_text() const {
  Json all{{"restart", restart}, {"bootstrap", bootstrap}, {"whyNoImageVolumes", why_no_image_volumes}};
  if (wanted) all["wanted"] = wanted->fields.json();
  if (good) all["good"] = good->fields.json();
  if (rollout) {
    all["trial"] = {{"started", rollout->started_ms},     {"knowsTasks", rollout->knows_tasks},
                    {"tasks", join(rollout->tasks, " ")}, {"healthy", rollout->healthy_ms},
                    {"failing", rollout->failing_ms},     {"missing", rollout->missing_ms},
                    {"calm", rollout->calm_ms},           {"saltId", rollout->salt_id},
                    {"retries", rollout->retries},        {"unready", rollout->unready_ms},
                    {"suspect", rollout->suspect},        {"reachedAll", rollout->has_reached_all}};
    all["trial"]["lostSecret"] = rollout->lost_secret;
    all["trial"]["blocking"] = rollout->blocking_ms;
    rollout->write(all["trial"]);
  }
  return all.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace millrace::kafka_connect
