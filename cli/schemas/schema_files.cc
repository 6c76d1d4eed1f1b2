#include "cli/schemas/schema_files.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "cli/session/admin_verb.h"
#include "cli/session/text_input.h"

namespace millrace::cli {
namespace {

// The type that the end of a file's name stands for, or "". Removes that end from the name.
std::string take_schema_extension(std::string& name) {
  using Extension = std::pair<std::string_view, const char*>;
  for (const auto& [end, type] : {Extension{".avsc", "AVRO"}, Extension{".proto", "PROTOBUF"},
                                  Extension{".schema.json", "JSON"}, Extension{".json", "JSON"}}) {
    if (!to_lower(name).ends_with(end)) continue;
    name.resize(name.size() - end.size());
    return type;
  }
  return {};
}

// `argument` is FILE or SUBJECT=FILE. `file` has what the options say.
Result<SchemaFile> read_schema_file(Clock& clock, const std::string& argument, SchemaFile file) {
  const size_t equals = file.subject.empty() ? argument.find('=') : std::string::npos;
  file.path = equals == std::string::npos ? argument : argument.substr(equals + 1);
  std::string stem = file.path.substr(file.path.rfind('/') + 1);
  const std::string type = take_schema_extension(stem), name = input_name(file.path);
  if (equals != std::string::npos) {
    file.subject = argument.substr(0, equals);
  } else if (file.subject.empty() && !type.empty()) {
    file.subject = stem;
  }
  if (file.schema.type.empty()) file.schema.type = type;
  if (file.schema.type.empty()) {
    return misuse(name + " has none of the extensions .avsc, .proto and .json, so name its type with --type");
  }
  if (file.subject.empty()) return misuse(name + " needs a subject: write SUBJECT=FILE, or use --subject");
  TRY_ASSIGN(file.schema.text, read_schema_text(clock, file.path));
  return file;
}

}  // namespace

Result<schema_client::Reference> parse_schema_reference(const std::string& text) {
  const size_t equals = text.find('='), at = text.rfind('@');
  schema_client::Reference reference;
  if (equals != std::string::npos) {
    const bool has_version = at != std::string::npos && at > equals;
    reference.name = text.substr(0, equals);
    reference.subject = text.substr(equals + 1, has_version ? at - equals - 1 : std::string::npos);
    if (has_version && text.substr(at + 1) != "latest") {
      reference.version = std::max(parse_number<int32_t>(text.substr(at + 1)).value_or(0), 0);
    }
  }
  if (reference.name.empty() || reference.subject.empty() || reference.version == 0) {
    return misuse("--reference takes NAME=SUBJECT or NAME=SUBJECT@VERSION, not '" + text + "'");
  }
  return reference;
}

Result<std::string> read_schema_text(Clock& clock, const std::string& path) {
  constexpr size_t kFileBytesMax = size_t{1} << 20;
  TRY_ASSIGN(std::string text, read_text_input(clock, path, kFileBytesMax));
  if (!is_utf8(text)) return misuse(input_name(path) + " is not UTF-8; save it in that encoding");
  if (millrace::trim(text).empty()) return misuse(input_name(path) + " is empty");
  return text;
}

Result<std::vector<SchemaFile>> read_schema_files(Clock& clock, const SchemaFlags& flags) {
  SchemaFile common{"", flags.subject, {to_upper(flags.type), flags.text}};
  for (const std::string& text : flags.references) {
    TRY_ASSIGN(common.schema.references.emplace_back(), parse_schema_reference(text));
  }
  if (flags.files.empty() && flags.text.empty()) return misuse("name at least one file with a schema");
  std::vector<SchemaFile> files;
  if (flags.files.empty()) files.push_back(common);
  for (const std::string& argument : flags.files) {
    TRY_ASSIGN(files.emplace_back(), read_schema_file(clock, argument, common));
  }
  return files;
}

}  // namespace millrace::cli
