#pragma once

#include <memory>
#include <string>

#include "broker/base/uuid.h"

// The records for mirrors, from kMirrorsLevel on. See records.h.
namespace millrace::metadata {

class FieldReader;
class FieldWriter;
struct Mirror;
struct MirroredTopic;

struct MirrorRecord {
  static constexpr int16_t kType = 27;
  std::string name;
  std::shared_ptr<const Mirror> mirror;  // null removes it
  friend bool operator==(const MirrorRecord& a, const MirrorRecord& b);
};

struct MirroredTopicRecord {
  static constexpr int16_t kType = 28;
  Uuid id;
  std::shared_ptr<const MirroredTopic> topic;  // null removes it
  friend bool operator==(const MirroredTopicRecord& a, const MirroredTopicRecord& b);
};

void write(FieldWriter& out, const MirrorRecord& record);
void write(FieldWriter& out, const MirroredTopicRecord& record);
void read(FieldReader& in, MirrorRecord& record);
void read(FieldReader& in, MirroredTopicRecord& record);

}  // namespace millrace::metadata
