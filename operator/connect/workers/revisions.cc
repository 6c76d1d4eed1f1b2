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
  if (!record.has({name}) || !record.json()[name].is_object()) return std::nullopt;
  return WorkerRevision{kube::Object(record.json()[name])};
}

WorkerTrial stored_trial(const kube::Object& record) {
  const auto flag = [&](const char* name) {
    return record.has({"trial", name}) && record.json()["trial"][name] == true;
  };
  WorkerTrial trial{.started_ms = record.number_at({"trial", "started"}),
                    .knows_tasks = flag("knowsTasks"),
                    .salt_id = record.text_at({"trial", "saltId"}),
                    .healthy_ms = record.number_at({"trial", "healthy"}, -1),
                    .failing_ms = record.number_at({"trial", "failing"}, -1),
                    .missing_ms = record.number_at({"trial", "missing"}, -1),
                    .unready_ms = record.number_at({"trial", "unready"}, -1),
                    .blocking_ms = record.number_at({"trial", "blocking"}, -1),
                    .calm_ms = record.number_at({"trial", "calm"}),
                    .is_proven = flag("proven"),
                    .has_reached_all = flag("reachedAll"),
                    .retries = record.number_at({"trial", "retries"}),
                    .lost_secret = record.text_at({"trial", "lostSecret"}),
                    .evidence = record.text_at({"trial", "evidence"}),
                    .suspect = record.text_at({"trial", "suspect"})};
  const std::string tasks = record.text_at({"trial", "tasks"});
  for (const std::string_view mark : split(tasks, ' ')) {
    if (!mark.empty()) trial.tasks.emplace(mark);
  }
  return trial;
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
    if (fields.json().value(name, Json()) != before.fields.json().value(name, Json()))
      changed.push_back(std::string("spec.") + name);
  }
  return join(changed, ", ");
}

WorkersRecord WorkersRecord::from(const std::string& text) {
  const kube::Object stored = kube::Object::parse(text).value_or(kube::Object());
  WorkersRecord record{
      stored_revision(stored, "wanted"), stored_revision(stored, "good"), std::nullopt,
      stored.text_at({"restart"}),       stored.text_at({"bootstrap"}),   stored.text_at({"whyNoImageVolumes"})};
  if (record.wanted && record.good && stored.has({"trial"})) record.trial = stored_trial(stored);
  return record;
}

std::string WorkersRecord::to_text() const {
  Json all{{"restart", restart}, {"bootstrap", bootstrap}, {"whyNoImageVolumes", why_no_image_volumes}};
  if (wanted) all["wanted"] = wanted->fields.json();
  if (good) all["good"] = good->fields.json();
  if (trial) {
    all["trial"] = {
        {"started", trial->started_ms}, {"knowsTasks", trial->knows_tasks}, {"tasks", join(trial->tasks, " ")},
        {"healthy", trial->healthy_ms}, {"failing", trial->failing_ms},     {"missing", trial->missing_ms},
        {"calm", trial->calm_ms},       {"proven", trial->is_proven},       {"retries", trial->retries},
        {"evidence", trial->evidence},  {"suspect", trial->suspect},        {"reachedAll", trial->has_reached_all}};
    all["trial"]["lostSecret"] = trial->lost_secret;
    all["trial"]["saltId"] = trial->salt_id;
    all["trial"]["unready"] = trial->unready_ms;
    all["trial"]["blocking"] = trial->blocking_ms;
  }
  return all.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace millrace::kafka_connect
