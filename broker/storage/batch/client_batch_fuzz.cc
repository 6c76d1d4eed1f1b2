// libFuzzer target: appends client batches to a topic of each codec and to one without a codec. The checksum is
// corrected first, so that the fuzzer reaches the later checks. An accepted batch must be readable and hold the records
// that were sent. Reading its schema tags must not change the verdict.
#include "broker/base/crc32c.h"
#include "broker/protocol/record_batch.h"
#include "broker/storage/batch/batch_check.h"
#include "broker/storage/batch/schema_rule.h"

using namespace millrace;

namespace {

constexpr size_t kCodecs = 5;

storage::LogConfig config_for(size_t choice) {
  storage::LogConfig config;
  if (choice < kCodecs) config.codec = static_cast<protocol::Codec>(choice);
  return config;
}

Bytes records_of(const Bytes& batch) {
  return protocol::records_of(protocol::BatchHeader::decode(batch.data()), batch).value();
}

class AnySchema final : public storage::SchemaRule {
 public:
  bool covers(storage::RecordSide /*side*/) const override { return true; }
  void see(storage::RecordSide /*side*/, const storage::SchemaTag& tag, int32_t /*record*/) override {
    ENSURE(tag.id >= storage::SchemaTag::kGuid && tag.id <= UINT32_MAX);
  }
  Status verdict(std::vector<int32_t>* /*bad*/) override { return ok(); }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes batch = Bytes::copy_of(std::as_bytes(std::span(data, size)));
  if (size >= protocol::kBatchHeaderBytes) {
    store_big_endian(batch.mutable_data() + protocol::kCrcAt, crc32c(batch.view().subspan(protocol::kAttributesAt)));
  }
  const Bytes sent = Bytes::copy_of(batch.view());
  constexpr Timestamp kNow = 1'700'000'000'000;
  const storage::LogConfig config = config_for(size % (kCodecs + 1));
  const auto checked = storage::check_client_batch(batch, config, kNow);
  AnySchema rule;
  const auto tagged = storage::check_client_batch(Bytes::copy_of(sent.view()), config, kNow, nullptr,
                                                  storage::Transactional::refused, &rule);
  ENSURE(tagged.has_value() == checked.has_value());
  if (!checked) return 0;
  const auto records = protocol::read_batch(checked->bytes);
  ENSURE(records.has_value());
  ENSURE(records->size() == static_cast<size_t>(checked->record_count));
  ENSURE(records_of(checked->bytes) == records_of(sent));
  return 0;
}
