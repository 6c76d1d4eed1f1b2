#include "broker/metadata/records/recovery_records.h"

#include "broker/metadata/records/field_codec.h"

namespace millrace::metadata {

void write(FieldWriter& out, const BackupRecord& record) { write_value(out, record.state); }
void read(FieldReader& in, BackupRecord& record) { read_value(in, record.state); }

void write(FieldWriter& out, const RestoreRecord& record) {
  out.uuid(record.id);
  write_value(out, record.restore);
}

void read(FieldReader& in, RestoreRecord& record) {
  record.id = in.uuid();
  read_value(in, record.restore);
}

void write(FieldWriter& out, const TrashRecord& record) {
  out.uuid(record.id);
  write_value(out, record.topic);
}

void read(FieldReader& in, TrashRecord& record) {
  record.id = in.uuid();
  read_value(in, record.topic);
}

}  // namespace millrace::metadata
