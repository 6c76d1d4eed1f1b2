#include "cli/connectors/offset_text.h"

#include <algorithm>
#include <functional>

#include "broker/base/strings.h"
#include "cli/browse/json_text.h"
#include "cli/browse/json_writer.h"
#include "cli/output/text.h"

namespace millrace::cli {

namespace {

constexpr std::string_view kRedactorMark = "[hidden]", kPlaceholderStart = "${dir:";

using OffsetStringEdit = std::function<std::string(const std::string& text, bool is_name)>;

std::string with_edited_strings(const browse::JsonValue& value, const OffsetStringEdit& edit) {
  if (value.is_string()) return browse::quote_json(edit(value.content(), false));
  if (!value.is_object() && !value.is_array()) return std::string(value.text);
  const std::string items = join(value.items, ",", [&](const browse::JsonValue& item) {
    return (value.is_object() ? browse::quote_json(edit(item.name, true)) + ":" : "") + with_edited_strings(item, edit);
  });
  return value.text.front() + items + value.text.back();
}

// Only the marks are replaced, so this shows no character that the Redactor hides.
std::string with_placeholders(const OffsetMask& mask, std::string_view text) {
  std::string redacted = mask.redactor.redacted(text), result;
  std::string_view rest = redacted;
  for (size_t at = rest.find(kRedactorMark); at != std::string_view::npos; at = rest.find(kRedactorMark)) {
    result += rest.substr(0, at);
    text.remove_prefix(at);
    rest.remove_prefix(at + kRedactorMark.size());
    const std::string_view next = rest.substr(0, rest.find(kRedactorMark));
    const auto found = std::ranges::find_if(mask.secrets, [&](const auto& one) {
      if (one.second.empty() || !text.starts_with(one.second)) return false;
      const std::string_view after = text.substr(one.second.size());
      return next == rest ? after == next : after.starts_with(next);
    });
    if (found == mask.secrets.end()) return redacted;
    result += found->first;
    text.remove_prefix(found->second.size());
  }
  return result.append(rest);
}

// Nothing if the text has a mark or an unknown placeholder.
std::optional<std::string> with_secret_values(const OffsetMask& mask, std::string_view text) {
  if (text.find(kRedactorMark) != std::string_view::npos) return std::nullopt;
  std::string result;
  for (size_t at = text.find(kPlaceholderStart); at != std::string_view::npos; at = text.find(kPlaceholderStart)) {
    result += text.substr(0, at);
    text.remove_prefix(at);
    const auto found = mask.secrets.find(std::string(text.substr(0, text.find('}') + 1)));
    if (found == mask.secrets.end()) return std::nullopt;
    result += found->second;
    text.remove_prefix(found->first.size());
  }
  return result.append(text);
}

std::string with_padded_numbers(std::string_view text) {
  constexpr size_t kDigitsMax = 20;
  std::string result;
  while (!text.empty()) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    if (digits > 0 && digits < kDigitsMax) result.append(kDigitsMax - digits, '0');
    result += text.substr(0, std::max<size_t>(digits, 1));
    text.remove_prefix(std::max<size_t>(digits, 1));
  }
  return result;
}

}  // namespace

Result<ConnectorOffsets> parse_connector_offsets(std::string_view text) {
  TRY_ASSIGN(const browse::JsonValue root, browse::parse_json(text));
  const browse::JsonValue* const list = root.find("offsets");
  if (list == nullptr || !list->is_array()) return Error{Errc::invalid_argument, "it has no list \"offsets\""};
  const OffsetStringEdit keep = [](const std::string& same, bool) { return same; };
  ConnectorOffsets offsets;
  for (const browse::JsonValue& entry : list->items) {
    const std::string subject = "entry " + std::to_string(offsets.size() + 1);
    const browse::JsonValue *const partition = entry.find("partition"), *const offset = entry.find("offset");
    // Workers would take a misspelled "offset" for null, and reset the partition.
    for (const browse::JsonValue* const part : {partition, offset}) {
      if (part != nullptr && (part->is_object() || part->is_null())) continue;
      return Error{Errc::invalid_argument, subject + R"( needs "partition" and "offset", each an object or null)"};
    }
    const ConnectorOffset one{with_edited_strings(*partition, keep), with_edited_strings(*offset, keep)};
    if (!offsets.emplace(browse::canonical_json(*partition), one).second) {
      return Error{Errc::invalid_argument, subject + " repeats a partition"};
    }
  }
  return offsets;
}

std::vector<std::string> offset_keys_in_order(const ConnectorOffsets& offsets) {
  std::map<std::string, std::string> sorted;
  for (const auto& [key, one] : offsets) sorted[with_padded_numbers(one.partition) + key] = key;
  std::vector<std::string> keys;
  for (const auto& one : sorted) keys.push_back(one.second);
  return keys;
}

std::string connector_offsets_json(const ConnectorOffsets& offsets) {
  const std::string entries = join(offset_keys_in_order(offsets), ",", [&](const std::string& key) {
    return "\n  {\"partition\": " + offsets.at(key).partition + ", \"offset\": " + offsets.at(key).offset + "}";
  });
  return printable_json("{\"offsets\": [" + entries + (offsets.empty() ? "]}" : "\n]}"));
}

ConnectorOffsets offsets_at(const ConnectorOffsets& all, const ConnectorOffsets& selection) {
  ConnectorOffsets found;
  for (const auto& [key, one] : selection)
    found[key] = all.contains(key) ? all.at(key) : ConnectorOffset{one.partition};
  return found;
}

ConnectorOffsets OffsetMask::concealed(ConnectorOffsets offsets) const {
  const OffsetStringEdit conceal = [this](const std::string& text, bool is_name) {
    if (redactor.is_full() || (hides_all_strings && !is_name)) return std::string(kRedactorMark);
    return with_placeholders(*this, text);
  };
  for (auto& entry : offsets) {
    for (std::string* const part : {&entry.second.partition, &entry.second.offset}) {
      *part = with_edited_strings(*browse::parse_json(*part), conceal);
    }
  }
  return offsets;
}

Result<ConnectorOffsets> OffsetMask::restored(std::string_view text) const {
  TRY_ASSIGN(const browse::JsonValue root, browse::parse_json(text));
  bool is_complete = true;
  const std::string whole = with_edited_strings(root, [&](const std::string& shown, bool) {
    const std::optional<std::string> value = with_secret_values(*this, shown);
    is_complete &= value.has_value();
    return value.value_or("");
  });
  if (is_complete) return parse_connector_offsets(whole);
  return Error{Errc::invalid_argument,
               "it contains [hidden], or a placeholder that cannot be resolved; write the real value in its place"};
}

bool OffsetMask::can_restore(const ConnectorOffsets& offsets) const {
  const Result<ConnectorOffsets> again = restored(connector_offsets_json(concealed(offsets)));
  return again && connector_offsets_json(*again) == connector_offsets_json(offsets);
}

}  // namespace millrace::cli
