#include "broker/metadata/records/tier_records.h"

#include "broker/metadata/records/record_fields.h"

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

void write(FieldWriter& out, const RemoteLogRecord& record) {
  const RemoteLog& log = record.log;
  out.uuid(log.id.tier);
  out.number(log.id.partition.value());
  out.number(log.sequence);
  write(out, log.manifest);
  out.number(log.start.value());
  write(out, log.all);
  write(out, log.oldest);
  out.number(log.last_epoch.value());
  out.number(log.last_object);
  out.uuid(log.store);
}

void read(FieldReader& in, RemoteLogRecord& record) {
  RemoteLog& log = record.log;
  log.id.tier = in.uuid();
  log.id.partition = PartitionIndex{in.number<int32_t>()};
  log.sequence = in.number<int64_t>();
  read(in, log.manifest);
  log.start = Offset{in.number<int64_t>()};
  read(in, log.all);
  read(in, log.oldest);
  log.last_epoch = LeaderEpoch{in.number<int32_t>()};
  log.last_object = in.number<uint64_t>();
  log.store = in.uuid();
}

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
