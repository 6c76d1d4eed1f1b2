// The verbs apply and delete.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/objects/manifests.h"
#include "cli/objects/verbs.h"
#include "cli/output/outcomes.h"

namespace millrace::cli {

namespace {

std::string lower_name(const kube::Object& object) {
  const kube::Kind* kind = kube::find_kind(object.kind());
  std::string name(kind->plural.substr(0, kind->plural.size() - 1));
  return name + "/" + object.name();
}

void remind_when_stopped(World& world, const ObjectCommand& line, bool is_running) {
  if (is_running) return;
  (line.output == Output::json ? world.err : world.out)
      << "The cluster is stopped. The change takes effect at the next `millrace local up`." << std::endl;
}

kube::Json outcome(const kube::Object& object, const char* result) {
  return {{"kind", object.kind()}, {"namespace", object.name_space()}, {"name", object.name()}, {"result", result}};
}

}  // namespace

int apply(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running) {
  const Result<std::vector<api::Manifest>> manifests = load_manifests(world.fs, line.path, line.name_space);
  if (!manifests) {
    fail(world, manifests.error().context + "\nNothing was changed.");
    return kUsage;
  }
  int code = kDone;
  Outcomes outcomes(world.out, line.output == Output::json);
  for (const api::Manifest& manifest : *manifests) {
    const Result<kube::Object> before = kube.get(manifest.object.key());
    const Result<kube::Object> after = kube.apply(manifest.object, kManager);
    if (!after) {
      code = fail(world, manifest.file + ":" + std::to_string(manifest.line) + ": " + after.error().to_string());
      continue;
    }
    if (after->is_deleting()) {
      code = fail(
          world,
          manifest.file + ":" + std::to_string(manifest.line) + ": " + lower_name(manifest.object) +
              " is being deleted, now with this spec. To keep it, apply the manifest again when the deletion is done");
      continue;
    }
    const bool same = before && before->resource_version() == after->resource_version();
    const char* const result = !before ? "created" : same ? "unchanged" : "changed";
    outcomes.add(lower_name(manifest.object) + " " + result, outcome(*after, result));
  }
  remind_when_stopped(world, line, is_running);
  return code;
}

int fail_to_get(World& world, const ObjectCommand& line, const kube::ObjectKey& key, const Error& error) {
  if (error.code != Errc::not_found) return fail(world, error.to_string());
  if (key.kind == "Secret") return fail(world, key.to_string() + " does not exist");
  std::string list = line.program + " get " + std::string(kube::find_kind(key.kind)->plural);
  list += line.where();
  if (key.name_space != api::kDefaultNamespace) list += " -n " + key.name_space;
  return fail(world, key.to_string() + " does not exist; `" + list + "` lists those that do");
}

int remove(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running) {
  const kube::Kind* kind = kube::find_kind(line.kind);
  if (kind == nullptr || (!kind->name.starts_with("Kafka") && kind->name != "Secret")) {
    fail(world, "unknown kind " + line.kind +
                    "; use cluster, topic, user, group, mirror, schema, connect, connector or secret");
    return kUsage;
  }
  const kube::ObjectKey key{std::string(kind->name), line.name_space, line.name};
  const Result<kube::Object> object = kube.get(key);
  if (!object) return fail_to_get(world, line, key, object.error());
  const Status removed = kube.remove(key, object->uid());
  if (!removed) return fail(world, removed.error().to_string());
  const bool is_there = kube.get(key).has_value();
  Outcomes(world.out, line.output == Output::json)
      .add(lower_name(*object) + (is_there ? " is being deleted" : " deleted"),
           outcome(*object, is_there ? "deleting" : "deleted"));
  remind_when_stopped(world, line, is_running);
  return kDone;
}

}  // namespace millrace::cli
