#pragma once

#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/rpc/frame.h"

// gRPC shows a message only once all of it has arrived, so a large one on a slow link would look like silence. Brokers
// therefore send it in parts, each of which is a PeerMessage with the field `part` (replication.proto).
namespace millrace::rpc {

// Splits the frames of one stream. Parts cost CPU time, so they grow with the traffic, and a fast link has none.
class PartWriter {
 public:
  static constexpr size_t kPartBytesMin = 32 << 10;
  static constexpr size_t kPartsPerSecond = 64;

  size_t part_bytes(size_t frame_bytes, TimePoint now);  // Call it for each frame above kPartBytesMin.
  static std::vector<Frame> split(Frame frame, size_t part_bytes);

 private:
  TimePoint second_began_{};
  size_t bytes_ = 0, earlier_bytes_ = 0;  // in this second, and in the one before
};

// Joins the parts of one stream.
class PartReader {
 public:
  // Returns a whole frame, or nothing while parts are missing. Fails with malformed if the parts do not fit together.
  Result<std::optional<Bytes>> add(Bytes frame);

 private:
  std::vector<Bytes> parts_;  // Memory grows only as they arrive.
  size_t bytes_ = 0;
  uint32_t total_ = 0;
};

}  // namespace millrace::rpc
