#include "broker/metadata/records/tier_records.h"

#include "broker/metadata/records/field_codec.h"

namespace millrace::metadata {

void write(FieldWriter& out, const RemoteSpan& span) {
  out.number(span.base.value());
  out.number(span.end.value());
  out.number(span.bytes);
  out.number(span.max_timestamp);
  out.number(span.ages_from);
}

void read(FieldReader& in, RemoteSpan& span) {
  span.base = Offset{in.number<int64_t>()};
  span.end = Offset{in.number<int64_t>()};
  span.bytes = in.number<uint64_t>();
  span.max_timestamp = in.number<int64_t>();
  span.ages_from = in.number<int64_t>();
  if (span.base < Offset{0} || span.end < span.base) in.fail();
}

void write(FieldWriter& out, const ObjectId& id) {
  out.number(id.sequence);
  out.number(id.random);
}

void read(FieldReader& in, ObjectId& id) {
  id.sequence = in.number<int64_t>();
  id.random = in.number<uint64_t>();
}

void write(FieldWriter& out, const RemoteLogRecord& record) { write_value(out, record.log); }
void read(FieldReader& in, RemoteLogRecord& record) { read_value(in, record.log); }

void write(FieldWriter& out, const RetiredTierRecord& record) {
  out.uuid(record.tier);
  out.number(record.partitions);
  out.flag(record.has_objects);
}

void read(FieldReader& in, RetiredTierRecord& record) {
  record.tier = in.uuid();
  record.partitions = in.number<int32_t>();
  record.has_objects = in.flag();
}

}  // namespace millrace::metadata
