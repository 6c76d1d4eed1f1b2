#include "broker/schemas/formats/protobuf/options.h"

#include <memory>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/text_format.h>

#include "broker/base/strings.h"
#include "broker/schemas/formats/protobuf/protobuf_parser.h"

namespace millrace::schemas {

std::vector<std::string> ProtoOptionPrinter::assignments(const pb::Message& options) {
  if (options.ByteSizeLong() == 0) return {};
  const pb::LogSilencer silence;
  const std::string bytes = options.SerializePartialAsString();
  constexpr size_t kEncodedBytesMax = 16 << 10;
  if (bytes.size() > kEncodedBytesMax || printed_bytes_ > kSourcesBytesMax) return {to_hex(bytes)};
  const pb::Descriptor* const type = built_in_protos().FindMessageTypeByName(options.GetDescriptor()->full_name());
  const std::unique_ptr<pb::Message> known(factory_.GetPrototype(type)->New());
  pb::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
  input.SetExtensionRegistry(&pool_, &factory_);
  const pb::Message& shown = known->MergePartialFromCodedStream(&input) ? *known : options;

  pb::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetHideUnknownFields(true);
  std::vector<const pb::FieldDescriptor*> fields;
  shown.GetReflection()->ListFields(shown, &fields);
  std::vector<std::string> result;
  for (const pb::FieldDescriptor* const field : fields) {
    const std::string name = field->is_extension() ? "(" + field->full_name() + ") = " : field->name() + " = ";
    const int count = field->is_repeated() ? shown.GetReflection()->FieldSize(shown, field) : 1;
    for (int i = 0; i < count; ++i) {
      std::string value;
      printer.PrintFieldValueToString(shown, field, field->is_repeated() ? i : -1, &value);
      if (field->message_type() != nullptr) value.insert(0, "{ ").append("}");
      result.push_back(name + value);
      printed_bytes_ += result.back().size();
    }
  }
  return result;
}

std::string take_unresolved_options(pb::Message& part, bool all) {
  const pb::Reflection& reflection = *part.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(part, &fields);
  std::string taken;
  for (const pb::FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      taken += take_unresolved_options(*reflection.MutableMessage(&part, field), all);
      continue;
    }
    for (int i = reflection.FieldSize(part, field) - 1; i >= 0; --i) {
      pb::Message& child = *reflection.MutableRepeatedMessage(&part, field, i);
      if (field->message_type() != pb::UninterpretedOption::descriptor()) {
        taken += take_unresolved_options(child, all);
      } else if (all || static_cast<const pb::UninterpretedOption&>(child).name(0).is_extension()) {
        taken += child.SerializePartialAsString();
        reflection.SwapElements(&part, field, i, reflection.FieldSize(part, field) - 1);
        reflection.RemoveLast(&part, field);
      }
    }
  }
  return taken;
}

}  // namespace millrace::schemas
