#include "broker/schemas/formats/protobuf/limits.h"

#include <algorithm>

#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

constexpr size_t kProtoDepthMax = 64, kProtoOptionsMax = 500, kProtoRangesMax = 5000;

Status at_most(size_t count, size_t limit, const char* subject, const char* unit) {
  return count <= limit ? ok() : invalid_schema(subject + (" more than " + std::to_string(limit)) + " " + unit);
}

Status check_proto_depth(size_t depth) { return at_most(depth, kProtoDepthMax, "the schema is nested", "levels deep"); }

}  // namespace

Status ProtoTextLimits::add(std::string_view token) {
  const char first = token[0];
  const bool follows_equals = previous_ == '=';
  if (first != '-') previous_ = first;
  Block& block = blocks_.back();
  if (token == "option" || (first == '=' && block.closing == ']'))
    TRY(at_most(++block.options, kProtoOptionsMax, "an element has", "options"));
  TRY(count_range_copies(token));
  switch (first) {
    case '{':
      return open('}', follows_equals);
    case '<':
      return open('>', false);
    case '[':
      return open(']', false);
    case '}':
    case '>':
    case ']':
      if (first != block.closing) return invalid_schema("this " + in_quotes(token) + " matches no opening bracket");
      blocks_.pop_back();
      [[fallthrough]];
    case '=':
    case ';':
    case ',':
    case ':':
      dots_ = 0;
      return ok();
    case '.':
      return check_proto_depth(++dots_);
    // The value is parsed again as text format, which would not see the brackets behind a '#'.
    case '#':
      return invalid_schema("comments begin with '//', not with '#'");
    case '/':
      return block.is_value ? invalid_schema("a type URL in an option is not supported") : ok();
    default:
      return ok();
  }
}

// The parser copies the options of `extensions 1, 2, 3 [...]` for each range.
Status ProtoTextLimits::count_range_copies(std::string_view token) {
  if (blocks_.back().closing == ']' || blocks_.back().is_value) {
    copied_bytes_ += commas_ * token.size();
    return at_most(copied_bytes_, kTextBytesMax, "the options of ranges have", "bytes");
  }
  if (token[0] == ',') ++commas_;
  if (token[0] == ';') commas_ = 0;
  return ok();
}

Status ProtoTextLimits::open(char closing, bool begins_value) {
  const bool is_in_value = blocks_.back().is_value;
  values_ = is_in_value ? values_ + 1 : 0;
  TRY(at_most(values_, kProtoOptionsMax, "an option has", "nested values"));
  blocks_.push_back({.closing = closing, .is_value = is_in_value || begins_value});
  return check_proto_depth(blocks_.size() - 1);
}

Status ProtoFileLimits::add(const pb::FileDescriptorProto& file, size_t text_bytes) {
  names_.add_text(text_bytes);
  const std::string& package = file.package();
  TRY(add_name(file.name(), 0));
  TRY(add_name(package, 0));
  TRY(check_proto_depth(static_cast<size_t>(std::count(package.begin(), package.end(), '.'))));
  const size_t scope_bytes = package.empty() ? 0 : package.size() + 1;
  for (const auto& service : file.service()) TRY(add_name(service.name(), scope_bytes));
  for (const auto& field : file.extension()) TRY(add(field, scope_bytes));
  for (const auto& type : file.enum_type()) TRY(add(type, scope_bytes));
  for (const auto& type : file.message_type()) TRY(add(type, scope_bytes));
  // A schema's own google.protobuf.FileOptions would take the place of the built-in one.
  for (const auto& type : file.message_type())
    has_structured_options_ |= package == "google.protobuf" && type.name().ends_with("Options");
  if (!has_structured_options_) return ok();
  // For such an option, the library recurses through all types that it can reach, and allocates all fields of a value.
  constexpr size_t kMessagesMax = 5000, kFieldsMax = 1000;
  TRY(at_most(messages_, kMessagesMax, "the schema has custom options and", "messages"));
  return at_most(most_fields_, kFieldsMax, "the schema has custom options and a message with", "fields");
}

Status ProtoFileLimits::add(const pb::FieldDescriptorProto& field, size_t scope_bytes) {
  if (field.has_type_name() && field.extendee().ends_with("Options")) has_structured_options_ = true;
  return add_name(field.name(), scope_bytes);
}

Status ProtoFileLimits::add(const pb::DescriptorProto& message, size_t scope_bytes) {
  TRY(add_name(message.name(), scope_bytes));
  if (message.name() == "protobuf") has_structured_options_ = true;  // like the package google.protobuf
  scope_bytes += message.name().size() + 1;
  ++messages_;
  most_fields_ = std::max(most_fields_, static_cast<size_t>(message.field_size()));
  for (const auto& field : message.field()) TRY(add(field, scope_bytes));
  for (const auto& field : message.extension()) TRY(add(field, scope_bytes));
  for (const auto& type : message.enum_type()) TRY(add(type, scope_bytes));
  for (const auto& type : message.nested_type()) TRY(add(type, scope_bytes));
  Ranges ranges;
  for (const auto& range : message.reserved_range()) ranges.emplace_back(range.start(), range.end());
  for (const auto& range : message.extension_range()) ranges.emplace_back(range.start(), range.end());
  return add_ranges(message.name(), ranges);
}

Status ProtoFileLimits::add(const pb::EnumDescriptorProto& type, size_t scope_bytes) {
  TRY(add_name(type.name(), scope_bytes));
  for (const auto& value : type.value()) TRY(add_name(value.name(), scope_bytes));
  Ranges ranges;
  for (const auto& range : type.reserved_range()) ranges.emplace_back(range.start(), int64_t{range.end()} + 1);
  return add_ranges(type.name(), ranges);
}

Status ProtoFileLimits::add_name(const std::string& name, size_t scope_bytes) {
  if (scope_bytes + name.size() <= kFullNameBytesMax) return names_.spend(scope_bytes + name.size());
  return invalid_schema("the full name of " + in_quotes(name) + " has more than " + std::to_string(kFullNameBytesMax) +
                        " bytes");
}

Status ProtoFileLimits::add_ranges(const std::string& owner, Ranges& ranges) {
  ranges_ += ranges.size();
  TRY(at_most(ranges_, kProtoRangesMax, "the schema has", "reserved and extension ranges"));
  std::sort(ranges.begin(), ranges.end());
  for (size_t i = 0; i < ranges.size(); ++i) {
    if (ranges[i].first < ranges[i].second && (i == 0 || ranges[i - 1].second <= ranges[i].first)) continue;
    return invalid_schema("at " + excerpt(owner) + ": the range from " + std::to_string(ranges[i].first) +
                          " is empty or overlaps another one");
  }
  return ok();
}

}  // namespace millrace::schemas
