#include "broker/schemas/formats/protobuf/protobuf_printer.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <google/protobuf/stubs/strutil.h>

#include "broker/base/strings.h"
#include "broker/schemas/formats/protobuf/options.h"
#include "broker/schemas/formats/protobuf/protobuf_parser.h"

namespace millrace::schemas {
namespace {

class ProtoPrinter {
 public:
  ProtoPrinter(const pb::FileDescriptor& file, ProtoStyle style) : file_(file), style_(style), options_(*file.pool()) {}

  std::string text() {
    line("syntax = " + literal(pb::FileDescriptor::SyntaxName(file_.syntax())) + ";");
    if (!file_.package().empty()) line("package " + file_.package() + ";");
    print_imports();
    print_options(file_.options());
    for (int i = 0; i < file_.extension_count(); ++i) note_group(*file_.extension(i));
    for (int i = 0; i < file_.message_type_count(); ++i) {
      if (!is_implicit(*file_.message_type(i))) print(*file_.message_type(i));
    }
    for (int i = 0; i < file_.enum_type_count(); ++i) print(*file_.enum_type(i));
    for (int i = 0; i < file_.extension_count(); ++i) print_extension(*file_.extension(i));
    for (int i = 0; i < file_.service_count(); ++i) print(*file_.service(i));
    return std::move(out_);
  }

 private:
  using Field = pb::FieldDescriptor;
  using Lines = std::multimap<int64_t, std::string>;

  static std::string literal(const std::string& text) { return "\"" + pb::CEscape(text) + "\""; }
  static std::string bracketed(const std::vector<std::string>& options) {
    return options.empty() ? "" : " [" + join(options, ", ") + "]";
  }
  static std::string range(int first, int last, int max) {
    if (first == last) return std::to_string(first);
    return std::to_string(first) + " to " + (last == max ? "max" : std::to_string(last));
  }

  void line(const std::string& text) { out_.append(2 * depth_, ' ').append(text).push_back('\n'); }
  void open(const std::string& head) {
    if (depth_ == 0) line("");
    line(head + " {");
    ++depth_;
  }
  void close() {
    --depth_;
    line("}");
  }
  void print(const Lines& lines) {
    for (const auto& [rank, text] : lines) line(text + ";");
  }
  void print_options(const pb::Message& options) {
    for (const std::string& option : options_.assignments(options)) line("option " + option + ";");
  }

  void print_imports() {
    std::set<const void*> publics;
    for (int i = 0; i < file_.public_dependency_count(); ++i) publics.insert(file_.public_dependency(i));
    std::vector<std::string> imports;
    for (const bool is_public : {false, true}) {
      for (int i = 0; i < file_.dependency_count(); ++i) {
        if (style_.is_identity && !is_public && file_.dependency(i)->name() == kMetaProto) continue;
        if (publics.contains(file_.dependency(i)) == is_public)
          imports.push_back((is_public ? "import public " : "import ") + literal(file_.dependency(i)->name()));
      }
    }
    if (style_.normalizes) std::sort(imports.begin(), imports.end());
    if (!imports.empty()) line("");
    for (const std::string& one : imports) line(one + ";");
  }

  // A descriptor may name any message as a group, but a text defines it beside its only field.
  void note_group(const Field& field) {
    const pb::Descriptor* const scope = field.is_extension() ? field.extension_scope() : field.containing_type();
    const pb::Descriptor* const type = field.message_type();
    if (field.type() != Field::TYPE_GROUP || type->file() != &file_ || type->containing_type() != scope ||
        to_lower(type->name()) != field.name())
      return;
    defined_by_fields_.insert({type, &field});
  }
  bool is_implicit(const pb::Descriptor& message) const { return defined_by_fields_.contains(&message); }

  void print(const pb::Descriptor& message) {
    open("message " + message.name());
    print_body(message);
  }

  // Each entry is a field, or the members of a oneof.
  std::map<int, std::map<int, const Field*>> ordered_fields(const pb::Descriptor& message) const {
    std::map<int, std::map<int, const Field*>> ordered;
    for (int i = 0; i < message.field_count();) {
      const pb::OneofDescriptor* const oneof = message.field(i)->real_containing_oneof();
      std::map<int, const Field*> members;
      for (const int end = i + (oneof != nullptr ? oneof->field_count() : 1); i < end; ++i)
        members[style_.normalizes ? message.field(i)->number() : i] = message.field(i);
      const int rank = members.begin()->first + (oneof != nullptr && style_.is_identity ? Field::kMaxNumber : 0);
      ordered[rank] = std::move(members);
    }
    return ordered;
  }

  void print_body(const pb::Descriptor& message) {
    print_options(message.options());
    for (int i = 0; i < message.extension_count(); ++i) note_group(*message.extension(i));
    for (int i = 0; i < message.field_count(); ++i) {
      note_group(*message.field(i));
      if (message.field(i)->is_map()) defined_by_fields_.insert({message.field(i)->message_type(), message.field(i)});
    }
    int next = 0;
    // Prints nested messages up to the place of the next one that a field defines.
    const auto fill_places = [&] {
      for (; next < message.nested_type_count() && !is_implicit(*message.nested_type(next)); ++next)
        print(*message.nested_type(next));
      ++next;
    };
    for (const auto& [rank, members] : ordered_fields(message)) {
      for (const auto& [position, field] : members) {
        if (!style_.is_identity && defined_by_fields_.contains(field)) fill_places();
      }
      print_members(members);
    }
    while (next < message.nested_type_count()) fill_places();
    for (int i = 0; i < message.enum_type_count(); ++i) print(*message.enum_type(i));
    for (int i = 0; i < message.extension_count(); ++i) print_extension(*message.extension(i));
    Lines ranges;
    for (int i = 0; i < message.extension_range_count(); ++i) {
      const pb::Descriptor::ExtensionRange& one = *message.extension_range(i);
      const std::string options = one.options_ != nullptr ? bracketed(options_.assignments(*one.options_)) : "";
      ranges.emplace(one.start, "extensions " + range(one.start, one.end - 1, Field::kMaxNumber) + options);
    }
    print(ranges);
    print_reserved(message, /*past_end=*/1, Field::kMaxNumber);
    close();
  }

  void print_members(const std::map<int, const Field*>& members) {
    const Field& first = *members.begin()->second;
    const pb::OneofDescriptor* const oneof = first.real_containing_oneof();
    if (oneof == nullptr) return print(first);
    open("oneof " + oneof->name());
    print_options(oneof->options());
    for (const auto& [rank, field] : members) print(*field);
    close();
  }

  template <class MessageOrEnum>
  void print_reserved(const MessageOrEnum& type, int past_end, int max) {
    Lines ranges;
    for (int i = 0; i < type.reserved_range_count(); ++i) {
      const auto& one = *type.reserved_range(i);
      ranges.emplace(one.start, "reserved " + range(one.start, one.end - past_end, max));
    }
    print(ranges);
    std::set<std::string> names;
    for (int i = 0; i < type.reserved_name_count(); ++i) names.insert(literal(type.reserved_name(i)));
    if (!names.empty()) line("reserved " + join(names, ", ") + ";");
  }

  static std::string type_name(const Field& field) {
    if (field.message_type() != nullptr)
      return (field.type() == Field::TYPE_GROUP ? "group ." : ".") + field.message_type()->full_name();
    return field.enum_type() != nullptr ? "." + field.enum_type()->full_name() : field.type_name();
  }

  std::string field_options(const Field& field) {
    std::vector<std::string> options = options_.assignments(field.options());
    if (field.has_json_name() && field.json_name() != proto_camel_case(proto_name(field)))
      options.push_back("json_name = " + literal(field.json_name()));
    if (field.has_default_value()) {
      pb::FieldDescriptorProto copy;
      field.CopyTo(&copy);
      options.push_back("default = " + (field.cpp_type() == Field::CPPTYPE_STRING
                                            ? literal(field.default_value_string())
                                            : copy.default_value()));
    }
    return bracketed(options);
  }

  void print(const Field& field) {
    const std::string tail = " = " + std::to_string(field.number()) + field_options(field);
    const pb::Descriptor* const type = field.message_type();
    if (field.is_map())
      return line("map<" + type_name(*type->field(0)) + ", " + type_name(*type->field(1)) + "> " + field.name() + tail +
                  ";");
    std::string label(proto_label(field));
    if (!label.empty()) label += ' ';
    if (!defined_by_fields_.contains(&field))
      return line(label + type_name(field) + " " + std::string(proto_name(field)) + tail + ";");
    open(label + "group " + type->name() + tail);
    print_body(*type);
  }

  void print_extension(const Field& field) {
    open("extend ." + field.containing_type()->full_name());
    print(field);
    close();
  }

  void print(const pb::EnumDescriptor& type) {
    open("enum " + type.name());
    print_options(type.options());
    Lines values;
    for (int i = 0; i < type.value_count(); ++i) {
      const pb::EnumValueDescriptor& value = *type.value(i);
      const bool stays = !style_.normalizes || (i == 0 && !style_.is_identity);  // The first value is the default.
      values.emplace(stays ? INT64_MIN : value.number(), value.name() + " = " + std::to_string(value.number()) +
                                                             bracketed(options_.assignments(value.options())));
    }
    print(values);
    print_reserved(type, /*past_end=*/0, INT32_MAX);
    close();
  }

  void print(const pb::ServiceDescriptor& service) {
    open("service " + service.name());
    print_options(service.options());
    const auto argument = [](bool is_stream, const pb::Descriptor* type) {
      return (is_stream ? "(stream ." : "(.") + type->full_name() + ")";
    };
    for (int i = 0; i < service.method_count(); ++i) {
      const pb::MethodDescriptor& method = *service.method(i);
      open("rpc " + method.name() + argument(method.client_streaming(), method.input_type()) + " returns " +
           argument(method.server_streaming(), method.output_type()));
      print_options(method.options());
      close();
    }
    close();
  }

  const pb::FileDescriptor& file_;
  const ProtoStyle style_;
  ProtoOptionPrinter options_;
  std::set<const void*> defined_by_fields_;  // the types of maps and groups, and their fields
  std::string out_;
  size_t depth_ = 0;
};

}  // namespace

std::string print_proto(const pb::FileDescriptor& file, ProtoStyle style) { return ProtoPrinter(file, style).text(); }

}  // namespace millrace::schemas
