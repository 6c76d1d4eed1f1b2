#include "broker/schemas/formats/protobuf/protobuf_parser.h"

#include <algorithm>
#include <exception>
#include <map>
#include <utility>

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"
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

// The library recurses without a limit, over brackets and over the parts of an option's name.
Status check_proto_tokens(std::string_view text) {
  constexpr int kDepthMax = 64;
  ProtoErrors errors;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &errors);
  std::string open;
  int dots = 0;
  for (bool is_first = true; errors.empty() && tokens.Next(); is_first = false) {
    const pb::io::Tokenizer::Token& token = tokens.current();
    const auto fail = [&](const std::string& why) { errors.add(token.line, token.column, why); };
    if (is_first && token.text == "edition") fail("editions are not supported; use the syntax proto2 or proto3");
    if (token.type != pb::io::Tokenizer::TYPE_SYMBOL) continue;
    const char symbol = token.text[0];
    if (symbol != '(' && symbol != ')') dots = symbol == '.' ? dots + 1 : 0;
    if (symbol == '{' || symbol == '<' || symbol == '[') open += symbol == '{' ? '}' : symbol == '<' ? '>' : ']';
    if (symbol == '}' || symbol == '>' || symbol == ']') {
      if (open.ends_with(symbol)) {
        open.pop_back();
      } else {
        fail("this " + in_quotes(token.text) + " matches no opening bracket");
      }
    }
    if (open.size() > kDepthMax || dots > kDepthMax)
      fail("the schema is nested more than " + std::to_string(kDepthMax) + " levels deep");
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

// Refuses what would cost the library quadratic time or memory.
class ProtoLimits {
 public:
  Status check(const pb::FileDescriptorProto& file) {
    TRY(check_name(file.package(), 0));
    for (const auto& service : file.service()) TRY(check_name(service.name(), file.package().size()));
    for (const auto& type : file.enum_type()) TRY(check(type, file.package().size()));
    for (const auto& type : file.message_type()) TRY(check(type, file.package().size()));
    return ok();
  }

 private:
  using Ranges = std::vector<std::pair<int64_t, int64_t>>;  // without their ends

  static Status check_name(const std::string& name, size_t scope_bytes) {
    if (scope_bytes + name.size() < kFullNameBytesMax) return ok();
    return invalid_schema("the full name of " + in_quotes(name) + " has more than " +
                          std::to_string(kFullNameBytesMax) + " bytes");
  }

  Status check(const pb::DescriptorProto& message, size_t scope_bytes) {
    TRY(check_name(message.name(), scope_bytes));
    scope_bytes += 1 + message.name().size();
    for (const auto& type : message.enum_type()) TRY(check(type, scope_bytes));
    for (const auto& type : message.nested_type()) TRY(check(type, scope_bytes));
    Ranges ranges;
    for (const auto& range : message.reserved_range()) ranges.emplace_back(range.start(), range.end());
    for (const auto& range : message.extension_range()) ranges.emplace_back(range.start(), range.end());
    return check_ranges(message.name(), ranges);
  }

  Status check(const pb::EnumDescriptorProto& type, size_t scope_bytes) {
    TRY(check_name(type.name(), scope_bytes));
    Ranges ranges;
    for (const auto& range : type.reserved_range()) ranges.emplace_back(range.start(), int64_t{range.end()} + 1);
    return check_ranges(type.name(), ranges);
  }

  Status check_ranges(const std::string& name, Ranges& ranges) {
    constexpr size_t kRangesMax = 5000;
    ranges_ += ranges.size();
    if (ranges_ > kRangesMax)
      return Error{Errc::message_too_large,
                   "the schema has more than " + std::to_string(kRangesMax) + " reserved and extension ranges"};
    std::sort(ranges.begin(), ranges.end());
    for (size_t i = 0; i < ranges.size(); ++i) {
      if (ranges[i].first < ranges[i].second && (i == 0 || ranges[i - 1].second <= ranges[i].first)) continue;
      return invalid_schema("at " + excerpt(name) + ": the range from " + std::to_string(ranges[i].first) +
                            " is empty or overlaps another one");
    }
    return ok();
  }

  size_t ranges_ = 0;
};

}  // namespace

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
  if (file.syntax() == "editions") return invalid_schema("editions are not supported; use the syntax proto2 or proto3");
  TRY(ProtoLimits().check(file));
  file.clear_source_code_info();
  for (pb::DescriptorProto& message : *file.mutable_message_type()) rename_map_entries(message);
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
