#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/machine/record.h"
#include "broker/metadata/image/gone_replicas.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/records/image_builder.h"

namespace millrace::control {

// Encodes the records of one append as one entry of the metadata log, which is applied as a whole. Format, big-endian:
// uint32 number of records, then for each a uint32 length and the value's bytes. Records of the metadata log have no
// keys.
Bytes encode_payload(const std::vector<machine::Record>& records);
Result<std::vector<Bytes>> decode_payload(const Bytes& payload);  // malformed; the values are slices of `payload`

// The state machine of the metadata log: applies committed entries and publishes images. Records are numbered from 0,
// without the quorum's own entries. These numbers are broker epochs and the offsets in heartbeats. Used only on the
// quorum's apply loop.
class MetadataMachine {
 public:
  // `self`: the broker whose removed replicas take_gone() returns.
  explicit MetadataMachine(metadata::ImageStore& images, BrokerId self = kNoBroker) : images_(images), self_(self) {}

  // Applies a committed entry. An error (corrupt, malformed or unsupported_version) means that a newer version wrote
  // the entry or that it is damaged; this process cannot continue.
  Status apply(const Bytes& payload);
  // Publishes the applied state. When it returns, the subscribers of the image store have seen the image.
  void publish();
  // Sets the quorum's leader in images from the next publish() on.
  void set_controller(BrokerId leader);

  Offset next() const { return builder_.current().applied.next(); }  // number of the next record
  metadata::ImagePointer image() { return builder_.image(); }
  // Returns the replicas that the applied records have removed from this broker, and stops collecting them.
  metadata::GoneReplicas take_gone() { return std::exchange(gone_, std::nullopt).value_or(metadata::GoneReplicas{}); }

  // Encodes the image: int64 number of its last record, then, like an entry's payload, the records that build it. The
  // records have their own versions, so the format needs none.
  static Bytes encode_snapshot(const metadata::ClusterImage& image);
  Status load_snapshot(const Bytes& snapshot);  // replaces the whole state and publishes it

 private:
  void note_gone(BytesView value);

  metadata::ImageStore& images_;
  const BrokerId self_;
  std::optional<metadata::GoneReplicas> gone_{std::in_place};
  metadata::ImageBuilder builder_;
  bool changed_ = false;
};

}  // namespace millrace::control
