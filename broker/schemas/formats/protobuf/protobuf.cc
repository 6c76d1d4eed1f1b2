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

constexpr size_t kProtoPoolBytes = 4096, kProtoTokenBytes = 64;  // of the library's memory

// The referenced files, which several schemas can share.
struct ProtoImports {
  pb::DescriptorPool pool{&built_in_protos()};
  ProtoFileLimits limits;
  std::string free_name = "default";
};

struct ProtoFile {
  const pb::FileDescriptor* descriptor = nullptr;
  bool was_descriptor = false;
  std::string unresolved;  // the imports and options that it was built without
};

Status drop_missing_imports(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool, std::string& unresolved) {
  const std::vector<std::string> names(file.dependency().begin(), file.dependency().end());
  const std::set<int> publics(file.public_dependency().begin(), file.public_dependency().end());
  file.clear_dependency();
  file.clear_public_dependency();
  file.clear_weak_dependency();
  Status status = ok();
  for (size_t i = 0; i < names.size(); ++i) {
    if (pool.FindFileByName(names[i]) != nullptr) {
      if (publics.contains(static_cast<int>(i))) file.add_public_dependency(file.dependency_size());
      file.add_dependency(names[i]);
      continue;
    }
    unresolved += names[i];
    if (status)
      status = invalid_schema("the import " + in_quotes(names[i]) + " is neither built in nor among the references");
  }
  return status;
}

// Other registries do not resolve options, so producers leave out the imports that declare them.
Result<ProtoFile> add_proto_file(const Source& source, pb::DescriptorPool& pool, ProtoFileLimits& limits,
                                 Strictness strictness) {
  pb::Arena arena;
  pb::FileDescriptorProto& file = *pb::Arena::CreateMessage<pb::FileDescriptorProto>(&arena);
  ProtoFile added;
  added.was_descriptor = read_proto_descriptor(source.text, file);
  if (added.was_descriptor) {
    // Its unresolved options are removed, because the pool would parse them without a limit on nesting.
    added.unresolved = take_unresolved_options(file, /*all=*/true);
    if (strictness == Strictness::fresh && !added.unresolved.empty())
      return invalid_schema("the descriptor has uninterpreted options");
  } else {
    TRY(read_proto_text(source.text, file));
    const bool has_meta = std::count(file.dependency().begin(), file.dependency().end(), kMetaProto) > 0;
    if (!has_meta && source.name != kMetaProto && source.text.find("(confluent.") != std::string_view::npos)
      file.add_dependency(std::string(kMetaProto));
  }
  file.set_name(std::string(source.name));
  TRY(limits.add(file, source.text.size()));
  const Status imported = drop_missing_imports(file, pool, added.unresolved);
  if (strictness == Strictness::fresh) TRY(imported);
  Result<const pb::FileDescriptor*> built = build_proto_file(file, pool);
  if (const std::string custom = built ? "" : take_unresolved_options(file, /*all=*/false); !custom.empty()) {
    added.unresolved += custom;
    built = build_proto_file(file, pool);
  }
  if (!built) return imported ? built.error() : imported.error();
  added.descriptor = *built;
  return added;
}

class ParsedProtobuf final : public Schema {
 public:
  explicit ParsedProtobuf(std::shared_ptr<const ProtoImports> imports) : imports_(std::move(imports)) {}

  static Result<SchemaPointer> load(std::shared_ptr<const ProtoImports> imports, size_t imports_bytes,
                                    std::string_view text, Strictness strictness) {
    const auto schema = std::make_shared<ParsedProtobuf>(std::move(imports));
    ProtoFileLimits limits = schema->imports_->limits;
    TRY_ASSIGN(schema->own_, add_proto_file({schema->imports_->free_name, text}, schema->pool_, limits, strictness));
    schema->given_ = text;
    schema->bytes_ =
        imports_bytes + kProtoPoolBytes + bytes_for(text) + limits.name_bytes() - schema->imports_->limits.name_bytes();
    return SchemaPointer(schema);
  }
  static size_t bytes_for(std::string_view text) {
    return 2 * text.size() + kProtoTokenBytes * count_proto_tokens(text);
  }

  const std::shared_ptr<const ProtoImports>& imports() const { return imports_; }
  const pb::FileDescriptor& file() const { return *own_.descriptor; }

  Type type() const override { return Type::protobuf; }

  std::string text(bool normalizes) const override {
    if ((!normalizes && !own_.was_descriptor) || !own_.unresolved.empty()) return given_;
    const std::string printed = print_proto(file(), {.normalizes = normalizes});
    return means_the_same(printed, normalizes) ? printed : given_;
  }

  std::string identity(bool normalizes) const override {
    return print_proto(file(), {normalizes, true}) + to_hex(own_.unresolved);
  }

  std::string serialized() const override {
    const pb::LogSilencer silence;
    pb::FileDescriptorProto copy;
    file().CopyTo(&copy);
    file().CopyJsonNameTo(&copy);
    restore_field_names(copy);
    return tls::to_base64(copy.SerializePartialAsString());
  }

  std::vector<std::string> record_names() const override {
    std::vector<std::string> names;
    for (const pb::Descriptor* const message : proto_messages(file())) names.push_back(message->full_name());
    return names;
  }

  size_t bytes() const override { return bytes_; }

 private:
  // A descriptor can say things that a text cannot, and sorting the fields would move the messages of groups.
  bool means_the_same(const std::string& printed, bool normalizes) const {
    pb::FileDescriptorProto copy;
    if (printed.size() > kTextBytesMax || !read_proto_text(printed, copy)) return false;
    copy.set_name(file().name());
    if (!ProtoFileLimits().add(copy, printed.size())) return false;
    pb::DescriptorPool pool(&imports_->pool);
    const Result<const pb::FileDescriptor*> again = build_proto_file(copy, pool);
    if (!again || print_proto(**again, {normalizes, true}) != identity(normalizes)) return false;
    const auto before = proto_messages(file()), after = proto_messages(**again);
    return std::equal(before.begin(), before.end(), after.begin(), after.end(),
                      [](const pb::Descriptor* a, const pb::Descriptor* b) {
                        return a->index() == b->index() && a->name() == b->name();
                      });
  }

  const std::shared_ptr<const ProtoImports> imports_;
  pb::DescriptorPool pool_{&imports_->pool};
  ProtoFile own_;
  std::string given_;
  size_t bytes_ = 0;
};

}  // namespace

Result<SchemaPointer> parse_protobuf(std::string_view text, const std::vector<Source>& references,
                                     Strictness strictness) {
  static const auto* const none = new std::shared_ptr<const ProtoImports>(std::make_shared<ProtoImports>());
  if (references.empty()) return ParsedProtobuf::load(*none, 0, text, strictness);
  const auto imports = std::make_shared<ProtoImports>();
  size_t bytes = kProtoPoolBytes;
  std::set<std::string> names{"google/protobuf/descriptor.proto"};  // Options must extend the built-in one.
  for (const Source& source : references) {
    if (!names.emplace(source.name).second) continue;
    const Result<ProtoFile> added = add_proto_file(source, imports->pool, imports->limits, Strictness::stored);
    if (!added) return within_reference(source, added.error()).error();
    bytes += ParsedProtobuf::bytes_for(source.text);
  }
  while (names.contains(imports->free_name)) imports->free_name += '_';
  return ParsedProtobuf::load(imports, bytes + imports->limits.name_bytes(), text, strictness);
}

Result<SchemaPointer> parse_protobuf_beside(const Schema& sibling, std::string_view text, Strictness strictness) {
  ENSURE(sibling.type() == Type::protobuf);
  return ParsedProtobuf::load(static_cast<const ParsedProtobuf&>(sibling).imports(), 0, text, strictness);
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
