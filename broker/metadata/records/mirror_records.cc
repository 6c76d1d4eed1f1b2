#include "broker/metadata/records/mirror_records.h"

#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/records/access_records.h"
#include "broker/metadata/records/field_codec.h"

namespace millrace::metadata {

// The templates of field_codec.h find these through the namespace of FieldWriter and FieldReader.
static void write(FieldWriter& out, const Acl& acl) { write(out, AclRecord{acl, true}); }
static void read(FieldReader& in, Acl& acl) {
  AclRecord record;
  read(in, record);
  acl = std::move(record.acl);
}
static void write(FieldWriter& out, const QuotaEntity& entity) {
  for (const auto* part : {&entity.user, &entity.client_id, &entity.ip}) write_value(out, *part);
}
static void read(FieldReader& in, QuotaEntity& entity) {
  for (auto* part : {&entity.user, &entity.client_id, &entity.ip}) read_value(in, *part);
}

namespace {

template <class T>
void write_nullable(FieldWriter& out, const std::shared_ptr<const T>& value) {
  out.flag(value != nullptr);
  if (value) write_value(out, *value);
}

template <class T>
void read_nullable(FieldReader& in, std::shared_ptr<const T>& into) {
  if (!in.flag()) return;
  auto value = std::make_shared<T>();
  read_value(in, *value);
  into = std::move(value);
}

template <class T>
bool have_same_value(const std::shared_ptr<const T>& a, const std::shared_ptr<const T>& b) {
  return a && b ? *a == *b : a == b;
}

}  // namespace

bool operator==(const MirrorRecord& a, const MirrorRecord& b) {
  return a.name == b.name && have_same_value(a.mirror, b.mirror);
}

bool operator==(const MirroredTopicRecord& a, const MirroredTopicRecord& b) {
  return a.id == b.id && have_same_value(a.topic, b.topic);
}

void write(FieldWriter& out, const MirrorRecord& record) {
  out.text(record.name);
  write_nullable(out, record.mirror);
}

void read(FieldReader& in, MirrorRecord& record) {
  record.name = in.text();
  read_nullable(in, record.mirror);
}

void write(FieldWriter& out, const MirroredTopicRecord& record) {
  out.uuid(record.id);
  write_nullable(out, record.topic);
}

void read(FieldReader& in, MirroredTopicRecord& record) {
  record.id = in.uuid();
  read_nullable(in, record.topic);
}

}  // namespace millrace::metadata
