// The requests that bring a schema: registration, import, look-up and the compatibility check.
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/schemas/api/candidate.h"
#include "broker/schemas/api/contracts.h"

namespace millrace::schemas {
namespace {

constexpr size_t kWarningsMax = 20;

struct Verdict {
  std::vector<std::string> problems, warnings;
};

using EarlierVersions = std::vector<const Versions::value_type*>;

// The versions with which the subject's level compares a new one, the newest first.
EarlierVersions versions_to_compare(const Call& call, const Candidate& candidate) {
  const bool is_transitive = call.level(candidate.subject()).ends_with("_TRANSITIVE");
  const std::string property = call.setting(Key::Kind::config, candidate.subject(), "compatibilityGroup").text;
  const std::string group = property.empty() ? "" : metadata_property(candidate.definition, property);
  const Versions& versions = call.store.versions(candidate.subject());
  EarlierVersions found;
  for (auto at = versions.rbegin(); at != versions.rend() && (is_transitive || found.empty()); ++at) {
    if (at->second.is_deleted) continue;
    if (group.empty() || metadata_property(at->second.entry->definition, property) == group) found.push_back(&*at);
  }
  return found;
}

Result<std::vector<Finding>> findings_for(Call& call, const Schema& fresh, const Entry& entry, const Comparison& how) {
  const char* const remedy = "Use a new subject, or set the compatibility level to NONE for this change.";
  if (entry.definition.type != fresh.type()) {
    return std::vector<Finding>{
        {"", "The old schema has the type " + std::string(name_of(entry.definition.type)) + ".", remedy}};
  }
  int64_t& steps_left = call.progress.steps_left;
  const Result<SchemaPointer> old = call.parsed->of(entry, steps_left);
  if (!old && steps_left <= 0) return old.error();
  if (!old) return std::vector<Finding>{{"", "The old schema is invalid: " + old.error().context + ".", remedy}};
  if (steps_left <= 0) return Error{Errc::message_too_large, "one request cannot parse and compare so many schemas"};
  int64_t steps = kComparisonStepsMax;
  auto findings = how.reader_is_new ? compare(fresh, **old, how, steps) : compare(**old, fresh, how, steps);
  steps_left -= kComparisonStepsMax - steps;
  return findings;
}

// Stops at the first incompatible version.
Result<Verdict> judge_candidate(Call& call, const Candidate& candidate, const EarlierVersions& earlier) {
  const std::string& subject = candidate.subject();
  const std::string level = call.level(subject);
  const bool is_lenient = call.setting(Key::Kind::config, subject, "compatibilityPolicy").text == "LENIENT";
  Progress& progress = call.progress;
  const std::string basis = level + (is_lenient ? "+" : "-") + std::to_string(subject.size()) + subject +
                            call.parsed->key_of_references(candidate.definition, context_of(subject));
  if (std::exchange(progress.basis, basis) != basis) {
    progress.compatible.clear();
    progress.warnings.clear();
  }
  Verdict verdict;
  for (const auto* one : earlier) {
    const Entry& entry = *one->second.entry;
    if (level == "NONE" || !verdict.problems.empty()) break;
    if (progress.compatible.contains(entry.serial)) continue;
    if (call.pauses()) return Errc::would_block;
    for (const bool is_backward : {true, false}) {
      if (level.starts_with(is_backward ? "FORWARD" : "BACKWARD")) continue;
      const auto findings = findings_for(call, candidate.schema(), entry, {is_backward, is_lenient});
      if (!findings) return call.fail_for_schema(findings.error());
      for (const Finding& finding : *findings) {
        if (finding.is_warning && progress.warnings.size() == kWarningsMax) break;
        std::string text = finding.is_warning ? "Warning: " : "";
        if (!finding.path.empty()) text.append(finding.path).append(": ");
        text.append(finding.reason).append(" ").append(finding.remedy).append(is_backward ? " (backward" : " (forward");
        text.append(" check against version ").append(std::to_string(one->first)).append(")");
        (finding.is_warning ? progress.warnings : verdict.problems).push_back(std::move(text));
      }
    }
    if (verdict.problems.empty()) progress.compatible.insert(entry.serial);
  }
  verdict.warnings = progress.warnings;
  return verdict;
}

Result<Verdict> verdict_on_request(Call& call) {
  Candidate candidate(call, call.subject());
  const std::string& subject = candidate.subject();
  TRY(call.require_read(subject));
  EarlierVersions earlier;
  if (!call.route.version.empty()) {
    TRY_ASSIGN(const int32_t number, call.version());
    const auto found = call.find_version(subject, number, /*with_deleted=*/false);
    if (found) earlier.push_back(*found);
    if (!found && number != kLatest)
      return call.fail(Code::no_version, "Version " + call.route.version + " not found.");
  }
  TRY_ASSIGN(const JsonNode request, call.json_body());
  TRY(candidate.read(request));
  TRY(candidate.check_valid());
  complete_contract(call, subject, candidate.definition);
  return judge_candidate(call, candidate, call.route.version.empty() ? versions_to_compare(call, candidate) : earlier);
}

// Returns 0 if the request leaves the choice to the registry, which clients express as 0, -1 or null.
Result<int32_t> wanted_number(Call& call, const JsonNode& request, const std::string& name, Code code) {
  if (member(request, name) == nullptr) return 0;
  const std::optional<int32_t> number = int_in(request, name);
  if (!number || *number < -1) return call.fail(code, "The " + name + " must be between 1 and 2147483647.");
  return std::max(*number, 0);
}

Result<int32_t> next_version(Call& call, const std::string& subject) {
  const auto* const last = latest_of(call.store.versions(subject), /*with_deleted=*/true);
  if (last == nullptr) return 1;
  if (last->first < INT32_MAX) return last->first + 1;
  return call.fail(Code::invalid_version, "Subject '" + subject + "' has reached the highest possible version.");
}

Entry new_entry(Definition definition, int32_t id) {
  const Uuid guid = guid_of(definition);
  return {.definition = std::move(definition), .id = id, .guid = guid};
}

Entry copy_for_record(const Entry& entry) {
  return {.definition = entry.definition, .id = entry.id, .guid = entry.guid};
}

Result<std::string> add_version(Call& call, const std::string& subject, int32_t number, const Entry& entry) {
  call.records.push_back(version_record(subject, number, entry, /*is_deleted=*/false));
  TRY(call.check_room());
  call.summary += version_name(subject, number) + " with ID " + std::to_string(entry.id);
  JsonObject out;
  out.number("id", entry.id).text("subject", subject).number("version", number).text("guid", guid_text(entry.guid));
  write_definition(entry.definition, entry.definition.text, out);
  return out.finish();
}

// The text stays as it is, so that it keeps its GUID.
Result<std::string> import_version(Call& call, Candidate& candidate, int32_t id, int32_t number) {
  const std::string& subject = candidate.subject();
  if (id == 0) {
    return call.fail(Code::not_permitted,
                     "Subject '" + subject + "' is in IMPORT mode, so the request needs an ID of at least 1.");
  }
  TRY(call.require(Operation::alter_configs, ""));
  Entry entry = new_entry(candidate.definition, id);
  for (const Entry* one : call.store.with_id(id)) {
    if (one->context != context_of(subject)) continue;
    if (!candidate.equals(*one)) {
      return call.fail(Code::not_permitted,
                       "ID " + std::to_string(id) + " belongs to another schema. Import into a context of its own.");
    }
    entry = copy_for_record(*one);
  }
  if (number == 0) {
    TRY_ASSIGN(number, next_version(call, subject));
  } else if (const Version* const old = call.store.find(subject, number)) {
    if (old->entry->id != id)
      return call.fail(Code::not_permitted, "Another schema is already " + version_name(subject, number) + ".");
    if (!old->is_deleted) return describe_version(call, subject, number, *old);
  }
  call.summary = "import ";
  return add_version(call, subject, number, entry);
}

Result<std::string> create_version(Call& call, Candidate& candidate, int32_t wanted_version) {
  const std::string& subject = candidate.subject();
  TRY(candidate.check_valid());
  TRY(check_contract_size(call, candidate.definition));
  if (call.only_probes) return Errc::would_block;
  TRY_ASSIGN(const int32_t number, next_version(call, subject));
  if (wanted_version != 0 && wanted_version != number)
    return call.fail(Code::invalid_schema, "The next version would be " + version_name(subject, number) + ".");
  candidate.take_stored_form();
  TRY_ASSIGN(const Verdict verdict, judge_candidate(call, candidate, versions_to_compare(call, candidate)));
  if (!verdict.problems.empty()) {
    return call.fail(Code::incompatible,
                     "Schema being registered is incompatible with an earlier schema for subject \"" + subject +
                         "\" at level " + call.level(subject) + ". " + join(verdict.problems, "; "));
  }
  call.summary = "register ";
  if (const Entry* const known = candidate.find_in_context()) {
    TRY_ASSIGN(std::string response, add_version(call, subject, number, *known));
    // These come after the new version, so that the ID resolves at all times.
    for (const auto& [earlier, version] : call.store.versions(subject)) {
      if (version.entry == known && version.is_deleted && call.store.referrers(subject, earlier).empty())
        call.store.add_tombstones({Key::Kind::schema, subject, earlier}, call.records);
    }
    return response;
  }
  const int32_t highest = call.store.highest_id(context_of(subject));
  if (highest == INT32_MAX) return call.fail(Code::not_permitted, "The context has no ID left. Use another context.");
  return add_version(call, subject, number, new_entry(candidate.definition, highest + 1));
}

}  // namespace

Result<std::string> register_version(Call& call) {
  Candidate candidate(call, call.subject());
  const std::string& subject = call.changed = candidate.subject();
  TRY(call.require(Operation::write, subject));
  if (call.is_for_tenant() && call.store.resolve(subject) != subject)
    return call.fail(Code::forbidden, "Subject '" + subject +
                                          "' is an alias. Name the subject that it stands for, or remove the alias.");
  TRY_ASSIGN(const JsonNode request, call.json_body());
  TRY_ASSIGN(const int32_t id, wanted_number(call, request, "id", Code::not_permitted));
  TRY_ASSIGN(const int32_t number, wanted_number(call, request, "version", Code::invalid_version));
  TRY(candidate.read(request));

  const bool imports = call.mode(subject) == "IMPORT";
  const auto* found = candidate.find_version(/*with_deleted=*/false);
  if (!imports) {
    const bool has_contract = !candidate.definition.metadata.empty() || !candidate.definition.rule_set.empty();
    complete_contract(call, subject, candidate.definition);
    if (found == nullptr && has_contract) found = candidate.find_version(/*with_deleted=*/false);
  }
  if (found != nullptr && (id == 0 || id == found->second.entry->id) && (number == 0 || number == found->first))
    return describe_version(call, subject, found->first, found->second);

  TRY(call.check_writable(subject));
  TRY(call.check_name(subject));
  if (unqualified(subject).empty()) return call.fail(Code::invalid_subject, "The subject is empty.");
  if (imports) return import_version(call, candidate, id, number);
  if (id != 0)
    return call.fail(Code::not_permitted, "A request with an ID needs IMPORT mode for subject '" + subject + "'.");
  return create_version(call, candidate, number);
}

Result<std::string> look_up_version(Call& call) {
  const std::vector<std::string> subjects = call.subject_in_all_contexts();
  const bool with_deleted = call.flag("deleted");
  TRY(call.require_read(subjects.front()));
  if (subjects.size() == 1) TRY(call.find_version(subjects.front(), kLatest, with_deleted));
  TRY_ASSIGN(const JsonNode request, call.json_body());
  Candidate own(call, subjects.front());
  const Status read = own.read(request);
  const Code code = call.code;
  if (const auto* const found = read ? own.find_version(with_deleted) : nullptr)
    return describe_version(call, own.subject(), found->first, found->second);
  size_t& next = call.progress.next_context;
  for (const size_t first = next; next < subjects.size() && (next == first || !call.pauses()); ++next) {
    Candidate other(call, subjects[next]);
    const auto* const found = other.read(request) ? other.find_version(with_deleted) : nullptr;
    if (call.is_paused) break;
    if (found == nullptr) continue;
    call.is_guess = true;
    return describe_version(call, other.subject(), found->first, found->second);
  }
  TRY(call.find_version(own.subject(), kLatest, with_deleted));
  if (!read) return call.fail(code, read.error().context);
  if (!own.is_parsed()) TRY(own.check_valid());
  return call.fail(Code::no_schema, "Schema not found");
}

Result<std::string> check_compatibility(Call& call) {
  Result<Verdict> verdict = verdict_on_request(call);
  if (!verdict) {
    if (call.code != Code::invalid_schema || !call.flag("verbose")) return verdict.error();
    verdict = Verdict{{verdict.error().context}, {}};
  }
  JsonObject out;
  out.flag("is_compatible", verdict->problems.empty());
  if (!call.flag("verbose")) return out.finish();
  std::vector<std::string>& messages = verdict->problems;
  messages.insert(messages.end(), verdict->warnings.begin(), verdict->warnings.end());
  const auto json_of = [](const std::string& message) { return json_string(printable(message)); };
  return out.json("messages", "[" + join(messages, ",", json_of) + "]").finish();
}

}  // namespace millrace::schemas
