#include "broker/schemas/formats/protobuf/protobuf.h"

#include <algorithm>
#include <set>

#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/protobuf/limits.h"
#include "broker/schemas/formats/protobuf/options.h"
#include "broker/schemas/formats/protobuf/protobuf_parser.h"
#include "broker/schemas/formats/protobuf/protobuf_printer.h"
#include "broker/tls/base64.h"

namespace millrace::schemas {
namespace {

class ParsedProtobuf final : public Schema {
 public:
  Status load(std::string_view text, const std::vector<Source>& references, Strictness strictness) {
    std::set<std::string> names{"google/protobuf/descriptor.proto"};  // Options must extend the built-in one.
    for (const Source& source : references) {
      if (names.emplace(source.name).second) TRY(within_reference(source, add(source, imports_, Strictness::stored)));
    }
    std::string name = "default";
    while (names.contains(name)) name += '_';
    given_ = text;
    return add({name, text}, pool_, strictness);
  }

  const pb::FileDescriptor& file() const { return *file_; }

  Type type() const override { return Type::protobuf; }

  std::string text(bool normalizes) const override {
    if ((!normalizes && !is_descriptor_) || !unresolved_.empty()) return given_;
    const std::string printed = print_proto(*file_, {.normalizes = normalizes});
    return means_the_same(printed, normalizes) ? printed : given_;
  }

  std::string identity(bool normalizes) const override {
    return print_proto(*file_, {normalizes, true}) + to_hex(unresolved_);
  }

  std::string serialized() const override {
    const pb::LogSilencer silence;
    pb::FileDescriptorProto copy;
    file_->CopyTo(&copy);
    file_->CopyJsonNameTo(&copy);
    return tls::to_base64(copy.SerializePartialAsString());
  }

  std::vector<std::string> record_names() const override {
    std::vector<std::string> names;
    for (const pb::Descriptor* const message : proto_messages(*file_)) names.push_back(message->full_name());
    return names;
  }

 private:
  // Other registries do not resolve options, so a stored schema may lack the imports that declare them.
  Status add(const Source& source, pb::DescriptorPool& pool, Strictness strictness) {
    pb::Arena arena;
    pb::FileDescriptorProto& file = *pb::Arena::CreateMessage<pb::FileDescriptorProto>(&arena);
    is_descriptor_ = read_proto_descriptor(source.text, file);
    if (!is_descriptor_) TRY(read_proto_text(source.text, file));
    // A descriptor's unresolved options are removed, because the pool would parse them without a limit on nesting.
    unresolved_ = is_descriptor_ ? take_unresolved_options(file, /*all=*/true) : "";
    if (strictness == Strictness::fresh && !unresolved_.empty())
      return invalid_schema("the descriptor has uninterpreted options");
    file.set_name(std::string(source.name));
    TRY(limits_.add(file, source.text.size()));
    const Status imported = drop_missing_imports(file);
    if (strictness == Strictness::fresh) TRY(imported);
    Result<const pb::FileDescriptor*> built = build_proto_file(file, pool);
    if (!built && strictness == Strictness::stored) {
      const std::string custom = take_unresolved_options(file, /*all=*/false);
      unresolved_ += custom;
      if (!custom.empty()) built = build_proto_file(file, pool);
    }
    if (!built) return imported ? built.error() : imported.error();
    file_ = *built;
    return ok();
  }

  Status drop_missing_imports(pb::FileDescriptorProto& file) {
    const std::vector<std::string> names(file.dependency().begin(), file.dependency().end());
    const std::set<int> publics(file.public_dependency().begin(), file.public_dependency().end());
    file.clear_dependency();
    file.clear_public_dependency();
    file.clear_weak_dependency();
    Status status = ok();
    for (size_t i = 0; i < names.size(); ++i) {
      if (imports_.FindFileByName(names[i]) != nullptr) {
        if (publics.contains(static_cast<int>(i))) file.add_public_dependency(file.dependency_size());
        file.add_dependency(names[i]);
        continue;
      }
      unresolved_ += names[i];
      if (status)
        status = invalid_schema("the import " + in_quotes(names[i]) + " is neither built in nor among the references");
    }
    return status;
  }

  // A descriptor can say things that a text cannot, and sorting the fields would move the messages of groups.
  bool means_the_same(const std::string& printed, bool normalizes) const {
    pb::FileDescriptorProto copy;
    if (printed.size() > kTextBytesMax || !read_proto_text(printed, copy)) return false;
    copy.set_name(file_->name());
    if (!ProtoFileLimits().add(copy, printed.size())) return false;
    pb::DescriptorPool pool(&imports_);
    const Result<const pb::FileDescriptor*> again = build_proto_file(copy, pool);
    if (!again || print_proto(**again, {normalizes, true}) != identity(normalizes)) return false;
    const auto before = proto_messages(*file_), after = proto_messages(**again);
    return std::equal(before.begin(), before.end(), after.begin(), after.end(),
                      [](const pb::Descriptor* a, const pb::Descriptor* b) {
                        return a->index() == b->index() && a->name() == b->name();
                      });
  }

  pb::DescriptorPool imports_{&built_in_protos()};
  pb::DescriptorPool pool_{&imports_};
  ProtoFileLimits limits_;
  std::string given_;
  // These describe the file that was added last.
  const pb::FileDescriptor* file_ = nullptr;
  bool is_descriptor_ = false;
  std::string unresolved_;  // the imports and options that it was built without
};

}  // namespace

Result<SchemaPointer> parse_protobuf(std::string_view text, const std::vector<Source>& references,
                                     Strictness strictness) {
  const auto schema = std::make_shared<ParsedProtobuf>();
  TRY(schema->load(text, references, strictness));
  return SchemaPointer(schema);
}

const pb::FileDescriptor& protobuf_file(const Schema& schema) {
  ENSURE(schema.type() == Type::protobuf);
  return static_cast<const ParsedProtobuf&>(schema).file();
}

std::vector<const pb::Descriptor*> proto_messages(const pb::FileDescriptor& file) {
  std::vector<const pb::Descriptor*> messages;
  for (int i = 0; i < file.message_type_count(); ++i) messages.push_back(file.message_type(i));
  for (size_t next = 0; next < messages.size(); ++next) {
    const pb::Descriptor& outer = *messages[next];
    for (int i = 0; i < outer.nested_type_count(); ++i) {
      if (!outer.nested_type(i)->options().map_entry()) messages.push_back(outer.nested_type(i));
    }
  }
  return messages;
}

}  // namespace millrace::schemas
