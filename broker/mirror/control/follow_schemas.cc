// Brings the schemas of a mirror's source. See docs/internals/mirrors.md#schemas.
#include <algorithm>

#include "broker/metadata/config/schemas_config.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

constexpr const char* kImportingSchemas = "importing schemas";  // a task in Watch::problems
constexpr Duration kSchemasPoll = std::chrono::milliseconds(50);
constexpr Duration kSchemasPauseMin = std::chrono::seconds(2), kSchemasPauseMax = std::chrono::minutes(1);

void end_schema_pass(Watch& watch, const Status& outcome) {
  SchemaPasses& passes = watch.schema_passes;
  if (outcome && (passes.ended == 0 || !passes.outcome))
    kLog.info("a mirror has imported the schemas of its source", {{"mirror", watch.name}});
  passes.ended = passes.begun;
  passes.outcome = outcome;
  watch.note(kImportingSchemas, outcome);
}

// Runs passes until the mirror changes.
Task<Status> run_schema_passes(Watch& watch) {
  const Context& context = watch.context;
  CO_TRY_ASSIGN(const AccessPointer access, co_await watch.settings.access(watch.name));
  CO_TRY_ASSIGN(const ConfigValues settings, co_await watch.settings.get(access->settings));
  CO_TRY_ASSIGN(const std::unique_ptr<SchemaImport> importer, open_import(context, watch.name, access->spec, settings));
  SchemaPasses& passes = watch.schema_passes;
  std::optional<Completion<Status>> running;
  for (TimePoint began = context.clock->now(), next = began;;) {
    const metadata::ImagePointer image = context.image();
    const Mirror* const mirror = find_mirror(*image, watch.name);
    if (!imports_schemas(mirror) || mirror->settings != access->settings || mirror->properties != access->properties)
      co_return ok();
    const TimePoint now = context.clock->now();
    if (running && running->await_ready()) {
      end_schema_pass(watch, running->await_resume());
      running.reset();
      next = now + std::clamp<Duration>(4 * (now - began), kSchemasPauseMin, kSchemasPauseMax);
    }
    const bool is_wanted = passes.wanted > passes.ended;
    if (!running && !mirror->is_paused && (is_wanted || now >= next)) {
      began = now;
      ++passes.begun;
      importer->begin_pass(is_wanted, running.emplace().callback(*context.loop));
    }
    co_await context.sleep(kSchemasPoll);
  }
}

}  // namespace

bool imports_schemas(const Mirror* mirror) {
  return mirror != nullptr && !mirror->is_finished &&
         mirror->properties.contains(protocol::mirror_property::kSchemasUrl);
}

Result<std::unique_ptr<SchemaImport>> open_import(const Context& context, const std::string& mirror, const Spec& spec,
                                                  const ConfigValues& settings) {
  if (context.open_schema_import)
    return context.open_schema_import({mirror, spec.schemas_url, spec.schemas_context, settings});
  return Error{Errc::invalid_config,
               "the import of schemas needs this cluster's schema registry: set millrace.schemas.listener on the "
               "brokers, or spec.schemaRegistry in the KafkaCluster"};
}

Task<Done> follow_schemas(Watch& watch) {
  while (true) {
    Status ran = ok();
    if (imports_schemas(find_mirror(*watch.context.image(), watch.name))) ran = co_await run_schema_passes(watch);
    watch.schema_passes.wanted_for.reset();
    if (ran) {
      watch.problems.erase(kImportingSchemas);
    } else {
      ++watch.schema_passes.begun;
      end_schema_pass(watch, ran);
    }
    co_await watch.context.sleep(std::chrono::milliseconds(500));
  }
}

void fit_to_registry(const Context& context, std::string_view topic, ConfigValues& config,
                     std::vector<std::string>& left_out) {
  namespace names = metadata::topic_config;
  if (!has_schema_registry(context.config)) {
    // The topic would refuse all records after its promotion.
    for (const metadata::ValidationKeys& side : metadata::kValidationKeys) {
      if (side.is_on_in(config))
        left_out.push_back(std::string(side.enable) + "=true: this cluster's schema registry is off");
      config.erase(std::string(side.enable));
      config.erase(std::string(side.strategy));
    }
  } else if (topic == metadata::kSchemasTopic) {
    if (std::exchange(config[std::string(names::kCleanupPolicy)], "compact") != "compact")
      left_out.emplace_back(
          "cleanup.policy: the copy is compacted, but loses the schemas that the source's retention deletes; set it to "
          "compact at the source");
    config[std::string(names::kUncleanElection)] = "false";
    std::erase_if(
        config, [](const auto& each) { return each.first.starts_with("remote.") || each.first.starts_with("local."); });
  }
}

}  // namespace millrace::mirror
