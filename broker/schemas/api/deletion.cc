// Soft and hard deletion. These invariants hold afterwards:
// - A live schema references only live versions, and a stored schema only stored ones.
// - The context's highest ID has a record that compaction keeps, so no ID is given out again.
#include "broker/base/strings.h"
#include "broker/schemas/api/call.h"

namespace millrace::schemas {
namespace {

Status begin_deletion(Call& call, const std::string& subject) {
  call.needed = Operation::remove;
  call.changed = subject;
  call.summary = call.flag("permanent") ? "permanently delete " : "delete ";
  TRY(call.require(call.needed, subject));
  if (call.store.versions(subject).empty()) return call.no_subject(subject);
  return call.check_writable(subject);
}

// `is_whole`: the subject's other versions are deleted, too.
Status check_unreferenced(Call& call, const std::string& subject, int32_t number, bool is_whole) {
  for (const Entry* referrer : call.store.referrers(subject, number)) {
    for (const auto& [user, version] : referrer->uses) {
      if (user == subject && (is_whole || version == number)) continue;
      if (!call.flag("permanent") && call.store.find(user, version)->is_deleted) continue;
      std::string message = "Schema " + std::to_string(referrer->id);
      if (call.may_list(user)) message.append(", which is ").append(version_name(user, version)).append(",");
      message.append(" references ").append(version_name(subject, number)).append(". Delete that schema first.");
      return call.fail(Code::referenced, std::move(message));
    }
  }
  return ok();
}

void remove_for_good(Call& call, const std::string& subject, const std::vector<int32_t>& numbers) {
  const std::string_view context = context_of(subject);
  call.records.push_back(highest_id_record(context, call.store.highest_id(context)));
  for (auto at = numbers.rbegin(); at != numbers.rend(); ++at)
    call.store.add_tombstones({Key::Kind::schema, subject, *at}, call.records);
  if (numbers.size() < call.store.versions(subject).size() || unqualified(subject).empty()) return;
  for (const Key::Kind kind : {Key::Kind::config, Key::Kind::mode, Key::Kind::delete_subject})
    call.store.add_tombstones({kind, subject}, call.records);
}

}  // namespace

Result<std::string> delete_subject(Call& call) {
  const std::string subject = call.subject();
  TRY(begin_deletion(call, subject));
  const Versions& versions = call.store.versions(subject);
  const bool is_permanent = call.flag("permanent"), is_live = latest_of(versions) != nullptr;
  if (is_permanent && is_live)
    return call.fail(Code::subject_not_deleted, "Delete subject '" + subject + "' without permanent=true first.");
  if (!is_permanent && !is_live)
    return call.fail(Code::subject_deleted,
                     "Subject '" + subject + "' is soft-deleted. Add permanent=true to remove it.");
  std::vector<int32_t> numbers;
  for (const auto& [number, version] : versions) {
    if (version.is_deleted && !is_permanent) continue;
    TRY(check_unreferenced(call, subject, number, /*is_whole=*/true));
    numbers.push_back(number);
  }
  if (is_permanent) {
    remove_for_good(call, subject, numbers);
  } else {
    // It also covers the deleted versions, because compaction removes the previous record with this key.
    call.records.push_back(
        {Key{Key::Kind::delete_subject, subject}.text(),
         JsonObject().text("subject", subject).number("version", versions.rbegin()->first).finish()});
  }
  call.summary += "subject '" + subject + "'";
  return "[" + join(numbers, ",", [](int32_t number) { return std::to_string(number); }) + "]";
}

Result<std::string> delete_version(Call& call) {
  const std::string subject = call.subject();
  TRY_ASSIGN(const int32_t wanted, call.version());
  TRY(begin_deletion(call, subject));
  TRY_ASSIGN(const auto* const found, call.find_version(subject, wanted, /*with_deleted=*/true));
  const auto& [number, version] = *found;
  const std::string name = version_name(subject, number);
  const bool is_permanent = call.flag("permanent");
  if (is_permanent && !version.is_deleted)
    return call.fail(Code::version_not_deleted, "Delete " + name + " without permanent=true first.");
  if (!is_permanent && version.is_deleted)
    return call.fail(Code::version_deleted, "Add permanent=true to remove the soft-deleted " + name + ".");
  TRY(check_unreferenced(call, subject, number, /*is_whole=*/false));
  if (is_permanent) {
    remove_for_good(call, subject, {number});
  } else {
    call.records.push_back(version_record(subject, number, *version.entry, /*is_deleted=*/true));
    if (version.owner != nullptr) call.records.back().owner = *version.owner;
  }
  call.summary += name;
  return std::to_string(number);
}

// An empty context is not listed, and only its highest ID remains. So there is nothing to write.
Result<std::string> delete_context(Call& call) {
  const std::string& context = call.route.context;
  TRY(call.require(Operation::alter_configs, ""));
  if (context.empty()) return call.fail(Code::not_permitted, "The default context cannot be deleted.");
  const auto first = call.store.subjects().lower_bound(context);
  if (first == call.store.subjects().end() || !first->first.starts_with(context)) return std::string("{}");
  return call.fail(Code::context_not_empty, "The context has subjects. Delete them permanently first.");
}

}  // namespace millrace::schemas
