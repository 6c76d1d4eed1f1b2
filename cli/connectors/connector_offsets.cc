// The verb `connector offsets`.

#include <ostream>

#include "cli/connectors/offset_text.h"
#include "cli/connectors/worker_link.h"
#include "cli/objects/connect_views.h"
#include "cli/output/table.h"
#include "cli/session/admin_verb.h"
#include "cli/session/text_input.h"
#include "operator/api/kafka_connector.h"
#include "operator/connect/names.h"

namespace millrace::cli {

namespace {

OffsetMask offset_mask_of(const WorkerLink& link) {
  OffsetMask mask{.redactor = link.redactor, .hides_all_strings = !link.why_withheld.empty()};
  for (const auto& [name, data] : link.secrets) {
    const std::string start = "${dir:" + io::join_path(std::string(kafka_connect::kSecretsDirectory), name) + ":";
    for (const auto& [key, value] : data) mask.secrets[std::string(start).append(key).append("}")] = value;
  }
  return mask;
}

class ConnectorOffsetsVerb {
 public:
  ConnectorOffsetsVerb(const ConnectorCall& call, const WorkerLink& link, const std::string& name)
      : call_(call),
        link_(link),
        mask_(offset_mask_of(link)),
        path_(kafka_connect::connector_path(name) + "/offsets") {}

  Status show() const {
    TRY_ASSIGN(const ConnectorOffsets stored, read());
    const ConnectorOffsets shown = mask_.concealed(stored);
    Table table({"PARTITION", "OFFSET"});
    for (const std::string& key : offset_keys_in_order(shown))
      table.add({shown.at(key).partition, shown.at(key).offset});
    if (call_.is_json()) {
      call_.world.out << connector_offsets_json(shown) << "\n";
    } else if (table.empty()) {
      call_.world.out << "The connector has no stored offsets.\n";
    } else {
      table.print(call_.world.out);
    }
    return ok();
  }

  Status change(const std::string& file) const {
    TRY_ASSIGN(const ConnectorOffsets stored, read());
    TRY_ASSIGN(const ConnectorOffsets wanted, wanted_offsets(file, stored));
    const ConnectorOffsets before = offsets_at(stored, wanted);
    const bool is_preview = call_.options.dry_run;
    if (!is_preview && !call_.options.is_forced && !mask_.can_restore(before)) {
      return Error{Errc::conflict,
                   "parts of the offsets are hidden, so you could not undo this change; add --force to make it anyway"};
    }
    // These come first, because a request that fails or is interrupted may still take effect.
    std::ostream& out = call_.world.out;
    if (call_.is_json()) out << "{\"before\": " << shown_json(before) << ",\n";
    if (!call_.is_json() && !is_preview) out << shown_json(before) << "\n";
    if (!out.flush()) return Error{Errc::io, "nothing was changed, because the previous offsets cannot be printed"};
    const Result<ConnectorOffsets> after = is_preview ? Result<ConnectorOffsets>(wanted) : write(wanted);
    if (!after) {
      if (call_.is_json()) out << "\"result\": \"failed\"}\n";
      return after.error();
    }
    report(before, *after);
    return ok();
  }

 private:
  std::string shown_json(const ConnectorOffsets& all) const { return connector_offsets_json(mask_.concealed(all)); }

  Result<ConnectorOffsets> read() const {
    TRY_ASSIGN(const std::string body, link_.ask({"GET", path_}));
    Result<ConnectorOffsets> offsets = parse_connector_offsets(body);
    if (!offsets) return Error{Errc::malformed, "the worker's response is not a list of offsets"};
    return offsets;
  }

  Result<ConnectorOffsets> wanted_offsets(const std::string& file, const ConnectorOffsets& stored) const {
    if (call_.options.resets) return offsets_at({}, stored);
    const std::string name = input_name(call_.line.path);
    Result<ConnectorOffsets> wanted = mask_.restored(file);
    if (!wanted) return misuse(name + ": " + wanted.error().context);
    if (wanted->empty()) return misuse(name + " lists no offsets; to remove all offsets, use --reset");
    bool has_new = false;
    for (auto& [key, one] : *wanted) {
      has_new |= !stored.contains(key);
      if (stored.contains(key)) one.partition = stored.at(key).partition;  // An editor may have sorted its fields.
    }
    if (has_new && !stored.empty()) call_.warn(name + " names a partition without an offset; check its spelling");
    return wanted;
  }

  // Returns what the worker has stored.
  Result<ConnectorOffsets> write(const ConnectorOffsets& wanted) const {
    const Result<std::string> answer = call_.options.resets
                                           ? link_.ask({"DELETE", path_})
                                           : link_.ask({"PATCH", path_, connector_offsets_json(wanted)});
    if (!answer && answer.error().code == Errc::invalid_argument) return answer.error();
    const Result<ConnectorOffsets> stored = answer ? read() : answer.error();
    if (!stored) {
      return Error{Errc::io, stored.error().context + "\nThe offsets may have changed; check them before you resume."};
    }
    // The worker adds this if the plugin takes no part in the change.
    if (answer->find("manages offsets externally") != std::string::npos) {
      call_.warn("if this connector also keeps offsets in the external system, change them there too");
    }
    return offsets_at(*stored, wanted);
  }

  void report(const ConnectorOffsets& before, const ConnectorOffsets& after) const {
    const bool is_preview = call_.options.dry_run;
    const bool differs = connector_offsets_json(before) != connector_offsets_json(after);
    if (call_.is_json()) {
      const char* const outcome = differs ? "changed" : "unchanged";
      call_.world.out << "\"after\": " << shown_json(after) << ",\n\"result\": \"" << (is_preview ? "dry-run" : outcome)
                      << "\"}\n";
      return;
    }
    const ConnectorOffsets old = mask_.concealed(before), now = mask_.concealed(after);
    Table table({"PARTITION", "BEFORE", "AFTER"});
    for (const std::string& key : offset_keys_in_order(old)) {
      table.add({old.at(key).partition, old.at(key).offset, now.at(key).offset});
    }
    std::ostream& out = is_preview ? call_.world.out : call_.world.err;
    if (!table.empty()) table.print(out);
    out << (differs && !is_preview ? "The offsets were changed. To undo this, pass the printed JSON to --set.\n"
                                   : "Nothing was changed.\n");
  }

  const ConnectorCall& call_;
  const WorkerLink& link_;
  const OffsetMask mask_;
  const std::string path_;
};

}  // namespace

Result<int> connector_offsets(const ConnectorCall& call) {
  constexpr size_t kOffsetsBytesMax = 4U << 20;
  const bool is_change = call.options.resets || !call.line.path.empty();
  if (!is_change && (call.options.dry_run || call.options.is_forced)) {
    return misuse("--dry-run and --force need --set or --reset");
  }
  std::string file;
  if (!call.line.path.empty()) {
    TRY_ASSIGN(file, read_text_input(call.world.clock, call.line.path, kOffsetsBytesMax));
  }
  TRY_ASSIGN(const kube::Object object, call.named_connector());
  const kube::ObjectKey key = object.key();
  // A connector with this name may belong to another resource.
  const std::string name = object.text_at({"status", "name"});
  if (name.empty()) {
    return Error{Errc::not_found,
                 key.to_string() + " manages no connector; see " + suggested_command(call.line, "why connector", key)};
  }
  // A failed connector keeps the state FAILED when it is stopped.
  if (is_change &&
      (object.text_at({"spec", "state"}) != "stopped" || !api::connector_status_of(object).tasks.empty())) {
    const std::string advice = "only a stopped connector's offsets can change; first run " +
                               suggested_command(call.line, "connector stop", key);
    if (!call.options.dry_run) return Error{Errc::conflict, advice};
    call.warn(advice);
  }
  TRY_ASSIGN(WorkerLink link, link_to_worker(call, api::connect_of(object)));
  TRY(link.hide_passwords_of(name));
  if (!link.why_withheld.empty()) call.warn("strings in the offsets are hidden, because " + link.why_withheld);
  const ConnectorOffsetsVerb verb(call, link, name);
  TRY(is_change ? verb.change(file) : verb.show());
  return kDone;
}

}  // namespace millrace::cli
