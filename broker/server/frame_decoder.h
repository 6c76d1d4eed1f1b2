#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "broker/base/bytes.h"
#include "broker/base/result.h"

namespace millrace::server {

// Splits a byte stream into frames: an int32 size, then that many bytes. Copies a completely received frame once, into
// a block of its own size. Of a larger frame only the beginning is copied, and the rest is read directly into its
// block. Holds no memory between frames. Not thread-safe. Use:
//
//   while (auto size = announced(input)) { admit *size; auto frame = take(input); if (!frame) break; … }
class FrameDecoder {
 public:
  // If less than this is missing from a frame, it is read into the buffer together with the following bytes, and
  // copied.
  static constexpr size_t kReadIntoPlaceMin = 16 << 10;

  explicit FrameDecoder(size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

  void set_limit(size_t frame_bytes_max) { frame_bytes_max_ = frame_bytes_max; }

  // Returns the size of the current frame and takes its prefix from the front of `input` if necessary. Returns nothing
  // while the prefix is incomplete. Errors: malformed if the size is not positive, message_too_large beyond the limit.
  // The stream is unusable afterwards.
  Result<std::optional<size_t>> announced(BytesView& input);
  // Returns the announced frame and takes its bytes from the front of `input`. Returns nothing while the frame is
  // incomplete.
  std::optional<Bytes> take(BytesView& input);

  // Returns the place in the current frame for the stream's next bytes; empty if they should go to a buffer. After
  // reading, call filled(), and then take() with an empty input.
  std::span<std::byte> place();
  void filled(size_t bytes);
  size_t filled_bytes() const { return filled_; }  // of the current frame

  // Also valid after an error of announced().
  BytesView prefix() const { return BytesView(prefix_).first(prefix_filled_); }
  bool is_inside_frame() const { return size_.has_value() || prefix_filled_ != 0; }

 private:
  size_t frame_bytes_max_;
  std::array<std::byte, sizeof(int32_t)> prefix_{};
  uint8_t prefix_filled_ = 0;
  std::optional<size_t> size_;
  Bytes frame_;  // allocated when a part of an incomplete frame arrives
  size_t filled_ = 0;
};

}  // namespace millrace::server
