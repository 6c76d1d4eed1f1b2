#pragma once

#include <optional>

#include "broker/metadata/image/recovery.h"

// The records for backups, restores and the trash, from kTieringLevel on. See records.h.
namespace millrace::metadata {

class FieldReader;
class FieldWriter;

struct BackupRecord {
  static constexpr int16_t kType = 24;
  BackupState state;
  friend bool operator==(const BackupRecord&, const BackupRecord&) = default;
};

struct RestoreRecord {
  static constexpr int16_t kType = 25;
  Uuid id;
  std::optional<Restore> restore;  // null removes it
  friend bool operator==(const RestoreRecord&, const RestoreRecord&) = default;
};

struct TrashRecord {
  static constexpr int16_t kType = 26;
  Uuid id;
  std::optional<TrashedTopic> topic;  // null removes it
  friend bool operator==(const TrashRecord&, const TrashRecord&) = default;
};

void write(FieldWriter& out, const BackupRecord& record);
void write(FieldWriter& out, const RestoreRecord& record);
void write(FieldWriter& out, const TrashRecord& record);
void read(FieldReader& in, BackupRecord& record);
void read(FieldReader& in, RestoreRecord& record);
void read(FieldReader& in, TrashRecord& record);

}  // namespace millrace::metadata
