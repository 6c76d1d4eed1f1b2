#include "broker/schemas/formats/protobuf/protobuf_parser.h"

#include <exception>
#include <map>
#include <set>

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/protobuf/limits.h"
#include "broker/tls/base64.h"

namespace millrace::schemas {
namespace {

// Keeps the first error of the library.
class ProtoErrors final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
  bool empty() const { return first_.empty(); }
  Error first() const { return invalid_schema(empty() ? "the text is not a Protobuf schema" : first_); }

  void add(int line, int column, std::string_view why) {
    if (empty()) keep("in line " + std::to_string(line + 1) + ", column " + std::to_string(column + 1), why);
  }

 private:
  using Text = const std::string&;
  void AddError(int line, int column, Text why) override { add(line, column, why); }
  void AddError(Text, Text element, const pb::Message*, ErrorLocation, Text why) override { add(element, why); }

  void add(std::string_view element, std::string_view why) {
    if (empty()) keep("at " + excerpt(element), why);
  }
  void keep(const std::string& place, std::string_view why) {
    first_ = place + ": " + excerpt(trim_end(why, ". "), 400);
  }

  std::string first_;
};

Error no_editions() { return invalid_schema("editions are not supported; use the syntax proto2 or proto3"); }

Status check_proto_tokens(std::string_view text) {
  if (text.find('\n') == std::string_view::npos && text.find('\r', text.find("//")) != std::string_view::npos)
    return invalid_schema(
        "the lines end with carriage returns alone, so a comment never ends; save it with line feeds");
  ProtoErrors errors;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &errors);
  ProtoTextLimits limits;
  for (bool is_first = true; errors.empty() && tokens.Next(); is_first = false) {
    const pb::io::Tokenizer::Token& token = tokens.current();
    if (is_first && token.text == "edition") return no_editions();
    if (const Status added = limits.add(token.text); !added)
      errors.add(token.line, token.column, added.error().context);
  }
  if (errors.empty()) return ok();
  Error error = errors.first();
  if (text.find("\u00a0") != std::string_view::npos) error.context += "; the text has a non-breaking space";
  if (text.find("\u201c") != std::string_view::npos) error.context += "; the text has a typographic quotation mark";
  return error;
}

// Confluent's registry names the entry type of the map `labels` "labelsEntry", and the library demands "LabelsEntry".
void rename_map_entries(pb::DescriptorProto& message) {
  std::map<std::string, pb::DescriptorProto*> entries;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) {
    rename_map_entries(nested);
    if (nested.options().map_entry() && nested.name().ends_with("Entry")) entries[nested.name()] = &nested;
  }
  if (entries.empty()) return;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    const size_t begin = field.type_name().rfind('.') + 1;
    const auto entry = entries.find(field.type_name().substr(begin));
    if (entry == entries.end()) continue;
    const std::string name = proto_camel_case("_" + field.name()) + "Entry";
    if (!equal_ignoring_case(name, proto_camel_case(entry->first))) continue;
    entry->second->set_name(name);
    field.mutable_type_name()->replace(begin, std::string::npos, name);
  }
}

std::string twin_suffix(int number) { return "_0twin" + std::to_string(number); }

std::string_view without_twin_suffix(std::string_view name, int number) {
  if (name.empty() || name.back() < '0' || name.back() > '9') return name;
  const std::string suffix = twin_suffix(number);
  return name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : name;
}

// In proto3, the library refuses names that differ only in case and underscores, such as `id` and `_id`. Its later
// releases and other registries accept them, so all but one of such twins get a suffix.
void rename_twins(pb::DescriptorProto& message) {
  std::set<std::string> names, folded_names;
  for (const pb::FieldDescriptorProto& field : message.field()) {
    if (!names.insert(field.name()).second) return;  // The library reports it.
  }
  // Maps come first, because their names must match those of their entry types.
  for (const bool is_map : {true, false}) {
    for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
      if (field.type_name().ends_with("Entry") != is_map) continue;
      std::string folded = to_lower(field.name());
      std::erase(folded, '_');
      if (folded_names.insert(std::move(folded)).second) continue;
      if (!field.has_json_name()) field.set_json_name(proto_camel_case(field.name()));
      *field.mutable_name() += twin_suffix(field.number());
    }
  }
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) rename_twins(nested);
}

void restore_twins(pb::DescriptorProto& message) {
  for (pb::FieldDescriptorProto& field : *message.mutable_field())
    field.mutable_name()->resize(without_twin_suffix(field.name(), field.number()).size());
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) restore_twins(nested);
}

}  // namespace

std::string_view proto_name(const pb::FieldDescriptor& field) {
  return without_twin_suffix(field.name(), field.number());
}

void restore_field_names(pb::FileDescriptorProto& file) {
  for (pb::DescriptorProto& message : *file.mutable_message_type()) restore_twins(message);
}

std::string proto_camel_case(std::string_view name) {
  std::string result;
  for (size_t i = 0; i < name.size(); ++i) {
    if (name[i] != '_') result += i > 0 && name[i - 1] == '_' ? to_upper(name[i]) : name[i];
  }
  return result;
}

bool read_proto_descriptor(std::string_view text, pb::FileDescriptorProto& file) {
  if (text.find(';') != std::string_view::npos || trim_start(text).starts_with('/')) return false;
  const pb::LogSilencer silence;
  const std::optional<std::string> bytes = tls::from_base64(text);
  return bytes && file.ParseFromString(*bytes) &&
         (file.has_name() || file.has_syntax() || file.message_type_size() + file.enum_type_size() > 0);
}

Status read_proto_text(std::string_view text, pb::FileDescriptorProto& file) {
  TRY(check_proto_tokens(text));
  const pb::LogSilencer silence;
  ProtoErrors errors;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &errors);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&errors);
  file.Clear();
  try {
    if (parser.Parse(&tokens, &file) && errors.empty()) return ok();
  } catch (const std::exception&) {  // The library throws if one of its own assertions fails.
    return errors.first();
  }
  return errors.first();
}

Result<const pb::FileDescriptor*> build_proto_file(pb::FileDescriptorProto& file, pb::DescriptorPool& pool) {
  if (file.syntax() == "editions") return no_editions();
  file.clear_source_code_info();
  for (pb::DescriptorProto& message : *file.mutable_message_type()) {
    rename_map_entries(message);
    if (file.syntax() == "proto3") rename_twins(message);
  }
  const pb::LogSilencer silence;
  ProtoErrors errors;
  try {
    if (const pb::FileDescriptor* const built = pool.BuildFileCollectingErrors(file, &errors)) return built;
  } catch (const std::exception&) {
    return errors.first();
  }
  return errors.first();
}

}  // namespace millrace::schemas
