#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include "broker/base/printable.h"
#include "broker/protocol/varint.h"
#include "broker/tls/base64.h"
#include "cli/browse/serde/protobuf_reader.h"

namespace millrace::browse {
namespace {

namespace pb = google::protobuf;

// Keeps the first complaint of the pool, which would otherwise write to standard error.
class ProtoComplaint final : public pb::DescriptorPool::ErrorCollector {
 public:
  Error error() const { return {Errc::malformed, first_.empty() ? "it is not a Protobuf schema" : first_}; }

 private:
#if GOOGLE_PROTOBUF_VERSION < 4022000
  using Text = const std::string&;
  void AddError(Text, Text, const pb::Message*, ErrorLocation, Text message) override { keep(message); }
#else
  using Text = absl::string_view;
  void RecordError(Text, Text, const pb::Message*, ErrorLocation, Text message) override { keep(message); }
#endif
  void keep(Text message) {
    constexpr size_t kBytesMax = 200;
    if (first_.empty()) first_ = printable({message.data(), std::min(message.size(), kBytesMax)});
  }

  std::string first_;
};

class ProtobufSchema final : public Schema {
 public:
  // Schemas import the files of Google and Confluent without a reference.
  ProtobufSchema() { pool_.AllowUnknownDependencies(); }

  Status add(const SchemaSource& source) {
    pb::FileDescriptorProto file;
    ProtoComplaint complaint;
    const std::optional<std::string> compiled = tls::from_base64(source.text);
    if (!compiled) return Error{Errc::malformed, "the registry does not support format=serialized"};
    if (!file.ParseFromString(*compiled)) return complaint.error();
    file.set_name(source.name);
    file.clear_source_code_info();
    for (const std::string& name : file.dependency()) add_if_well_known(name);
    root_ = pool_.FindFileByName(source.name);
    if (root_ == nullptr) root_ = pool_.BuildFileCollectingErrors(file, &complaint);
    return root_ != nullptr ? ok() : complaint.error();
  }

  std::string_view format() const override { return "protobuf"; }

  Status write(const Payload& payload, JsonWriter& out) const override {
    size_t at = 0;
    const pb::Descriptor* const type = indexed_type(as_bytes(payload.in_header.value_or(payload.bytes)), at);
    if (type == nullptr) return Error{Errc::malformed, "it names no message of the schema"};
    return write_protobuf(*type, payload.bytes.substr(payload.in_header ? 0 : at), out);
  }

 private:
  void add_if_well_known(const std::string& name) {
    for (const pb::Descriptor* const type :
         {pb::Any::descriptor(), pb::Duration::descriptor(), pb::FieldMask::descriptor(), pb::Struct::descriptor(),
          pb::Timestamp::descriptor(), pb::StringValue::descriptor()}) {
      if (type->file()->name() != name || pool_.FindFileByName(name) != nullptr) continue;
      pb::FileDescriptorProto file;
      type->file()->CopyTo(&file);
      ProtoComplaint ignored;
      pool_.BuildFileCollectingErrors(file, &ignored);
    }
  }

  // Reads a count and that many indexes of nested messages. The count 0 stands for the first message.
  const pb::Descriptor* indexed_type(BytesView bytes, size_t& at) const {
    int32_t count = 0;
    if (!bytes.empty() && (!protocol::read_varint(bytes, at, count) || count < 0)) return nullptr;
    const pb::Descriptor* type = nullptr;
    do {
      int32_t index = 0;
      if (count > 0 && !protocol::read_varint(bytes, at, index)) return nullptr;
      if (index < 0 || index >= (type == nullptr ? root_->message_type_count() : type->nested_type_count()))
        return nullptr;
      type = type == nullptr ? root_->message_type(index) : type->nested_type(index);
    } while (--count > 0);
    return type;
  }

  pb::DescriptorPool pool_;
  const pb::FileDescriptor* root_ = nullptr;
};

}  // namespace

Result<std::shared_ptr<const Schema>> protobuf_schema(const std::vector<SchemaSource>& sources) {
  ENSURE(!sources.empty());
  const auto schema = std::make_shared<ProtobufSchema>();
  for (const SchemaSource& source : sources) TRY(schema->add(source));
  return std::shared_ptr<const Schema>(schema);
}

}  // namespace millrace::browse
