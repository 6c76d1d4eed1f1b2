#include "broker/schemas/formats/common/checker.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/protobuf/file.h"
#include "broker/schemas/formats/protobuf/protobuf.h"
#include "broker/schemas/formats/protobuf/protobuf_parser.h"

namespace millrace::schemas {
namespace {

// Compares messages by name and fields by number.
class ProtoChecker final : public Checker {
 public:
  using Checker::Checker;
  static constexpr unsigned kFiles = 1;  // the variant of the first pair; all others are pairs of messages

 private:
  using Field = pb::FieldDescriptor;

  void examine(const Pair& pair) override {
    if (pair.variant == kFiles)
      return check_files(*static_cast<const pb::FileDescriptor*>(pair.reader),
                         *static_cast<const pb::FileDescriptor*>(pair.writer));
    const auto& reader = *static_cast<const pb::Descriptor*>(pair.reader);
    const auto& writer = *static_cast<const pb::Descriptor*>(pair.writer);
    for (int i = 0; i < writer.field_count() && spend(1); ++i) {
      const Field& written = *writer.field(i);
      if (const Field* const read = counterpart(written, i, reader)) {
        check_field(*read, written);
      } else {
        check_dropped_field(reader, written);
      }
    }
    for (int i = 0; i < reader.field_count() && spend(1); ++i) {
      const Field& read = *reader.field(i);
      if (!read.is_required()) continue;
      const Field* const written = counterpart(read, i, writer);
      if ((written == nullptr || !written->is_required()) && refuse())
        report(proto_name(read), "only " + the_reader() + " requires " + named(read) + ".",
               by_direction("Make the field optional.", "Keep the field required."));
    }
    for (int i = 0; i < reader.real_oneof_decl_count() && spend(1); ++i) check_oneof(*reader.oneof_decl(i), writer);
  }

  static const Field* counterpart(const Field& field, int index, const pb::Descriptor& message) {
    const bool is_in_place = index < message.field_count() && message.field(index)->number() == field.number();
    return is_in_place ? message.field(index) : message.FindFieldByNumber(field.number());
  }

  static std::string named(const Field& field) {
    return "the field " + in_quotes(proto_name(field)) + " (number " + std::to_string(field.number()) + ")";
  }

  static std::string_view name_in_package(const pb::Descriptor& message) {
    const std::string& package = message.file()->package();
    return std::string_view(message.full_name()).substr(package.empty() ? 0 : package.size() + 1);
  }

  // A message may move to another package. But the two built-in ones named Decimal, for example, mean different things.
  static bool is_same_message(const pb::Descriptor& one, const pb::Descriptor& other) {
    if (one.file()->pool() == &built_in_protos() && other.file()->pool() == &built_in_protos()) return &one == &other;
    return name_in_package(one) == name_in_package(other);
  }

  void check_files(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
    if (reader.package() != writer.package()) {
      if (refuse())
        report("package", contrast("the package", in_quotes(reader.package()), in_quotes(writer.package())),
               "Keep the package.");
      return;
    }
    root_ = &writer;
    for (const pb::Descriptor* const written : proto_messages(writer)) {
      const std::string_view name = name_in_package(*written);
      const pb::Descriptor* const read = reader.pool()->FindMessageTypeByName(written->full_name());
      spend(4);
      if (read != nullptr && read->file() == &reader) {
        require({read, written}, name);
      } else if (refuse()) {
        report(
            name, the_reader() + " lacks the message " + in_quotes(name) + ".",
            by_direction("Keep the message.", "Define the message in a referenced schema, or use a BACKWARD level."));
      }
    }
  }

  // Types with the same result can read each other.
  static Field::Type family(Field::Type type) {
    switch (type) {
      case Field::TYPE_INT64:
      case Field::TYPE_UINT32:
      case Field::TYPE_UINT64:
      case Field::TYPE_BOOL:
      case Field::TYPE_ENUM:
        return Field::TYPE_INT32;
      case Field::TYPE_SINT64:
        return Field::TYPE_SINT32;
      case Field::TYPE_BYTES:
        return Field::TYPE_STRING;
      case Field::TYPE_SFIXED32:
        return Field::TYPE_FIXED32;
      case Field::TYPE_SFIXED64:
        return Field::TYPE_FIXED64;
      default:
        return type;
    }
  }

  static std::string described(const Field& field) {
    if (field.is_map()) return "map";
    return field.type_name() + (field.message_type() != nullptr ? " " + field.message_type()->full_name() : "");
  }

  void check_field(const Field& read, const Field& written) {
    const Field::Type type = family(read.type());
    const bool is_message = type == Field::TYPE_MESSAGE || type == Field::TYPE_GROUP;
    if (type != family(written.type()) ||
        (is_message && (read.is_map() != written.is_map() ||
                        (!read.is_map() && !is_same_message(*read.message_type(), *written.message_type()))))) {
      if (refuse())
        report(proto_name(read), contrast("the type of " + named(read), described(read), described(written)),
               "Keep the old type, and use a new number for the new one.");
      return;
    }
    if (read.label() != written.label() && !read.is_required())
      check_labels(read, written, !is_message && type != Field::TYPE_STRING);
    // check_files() covers the schema's own messages.
    if (is_message && read.message_type() != written.message_type() &&
        (read.is_map() || written.message_type()->file() != root_ ||
         read.message_type()->file()->package() != root_->package()))
      require({read.message_type(), written.message_type()}, proto_name(read));
  }

  void check_labels(const Field& read, const Field& written, bool is_number) {
    const std::string of_reader(proto_label(read)), of_writer(proto_label(written));
    const bool is_refused = is_number && !of_reader.empty() && !of_writer.empty();
    if (is_refused ? !refuse() : !written.is_repeated() || !warn()) return;
    report(proto_name(read), contrast(named(read), of_reader.empty() ? "singular" : of_reader, of_writer),
           is_refused ? "Keep the label, or use a new number."
                      : "A single field loses values of a repeated one, so prefer a new number.");
  }

  void check_dropped_field(const pb::Descriptor& reader, const Field& written) {
    if (written.is_required() && refuse())
      report(proto_name(written), the_writer() + " requires " + named(written) + ", and " + the_reader() + " lacks it.",
             by_direction("Keep the field.", "Make the field optional."));
    const pb::OneofDescriptor* const oneof = written.real_containing_oneof();
    if (oneof == nullptr || !spend(steps_for(oneof->name())) || reader.FindOneofByName(oneof->name()) == nullptr ||
        !refuse())
      return;
    report(proto_name(written),
           "the oneof " + in_quotes(oneof->name()) + " of " + the_reader() + " lacks " + named(written) + ".",
           by_direction("Keep the field, and mark it as deprecated.", "Add the field outside of the oneof."));
  }

  void check_oneof(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer) {
    const Field* first = nullptr;
    for (int i = 0; i < oneof.field_count() && spend(1); ++i) {
      const Field* const written = writer.FindFieldByNumber(oneof.field(i)->number());
      if (written == nullptr) continue;
      if (first == nullptr) {
        first = written;
      } else if ((first->containing_oneof() == nullptr || first->containing_oneof() != written->containing_oneof()) &&
                 refuse()) {
        report(proto_name(*oneof.field(i)),
               the_writer() + " can set " + in_quotes(proto_name(*first)) + " and " + in_quotes(proto_name(*written)) +
                   " together, but " + the_reader() + " has both in the oneof " + in_quotes(oneof.name()) + ".",
               by_direction("Move at most one existing field into a new oneof.", "Keep the fields in their oneof."));
      }
    }
  }

  const pb::FileDescriptor* root_ = nullptr;  // of the writer
};

}  // namespace

Result<std::vector<Finding>> compare_protobuf(const Schema& reader, const Schema& writer, const Comparison& how,
                                              int64_t& steps_left) {
  return ProtoChecker(how, steps_left).run({&protobuf_file(reader), &protobuf_file(writer), ProtoChecker::kFiles}, "");
}

}  // namespace millrace::schemas
