#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/base/result.h"

namespace millrace::protocol {

// The codecs of record batches, with their values in bits 0 to 2 of a batch's attributes.
enum class Codec : int8_t { none = 0, gzip = 1, snappy = 2, lz4 = 3, zstd = 4 };

// Fails with unsupported_compression for the values 5 to 7.
Result<Codec> codec_of(int16_t attributes);
std::string_view name(Codec codec);

// Limit for the decompressed records of one batch, if the caller has no lower one.
inline constexpr size_t kDecompressedBytesMax = 256u << 20;

// The largest window that zstd data may use, which equals that of levels up to 22 and of the clients' own decoders. The
// decoder allocates a window of that size in addition to the output, but touches only as much of it as there is output.
// A batch that needs a larger window fails with invalid_record.
inline constexpr int kZstdWindowLogMax = 27;

// Compresses with the framing that Kafka clients use: xerial for snappy, the frame format for LZ4. `level` uses the
// codec's own scale (gzip 1 to 9, lz4 1 to 12, zstd -131072 to 22; snappy has none); none: the library's default.
Result<Bytes> compress(Codec codec, BytesView plain, std::optional<int> level = {});
// Decompresses all formats that Kafka clients write: snappy with or without xerial framing, gzip with several members,
// zstd and LZ4 frames with several blocks. Errors: invalid_record if the data are damaged or incomplete;
// message_too_large beyond `bytes_max`. Uses memory for the output decoded so far (twice while it moves to a larger
// block) and for a Decompressor.
Result<Bytes> decompress(Codec codec, BytesView compressed, size_t bytes_max);

// Decompresses piece by piece, for callers that do not need all bytes at once. Uses the codec's own memory: zstd's
// window (data with a large window wait for each other), at most 16 MiB for LZ4 (with blocks of 4 MiB), or the whole
// output for snappy without framing. Not thread-safe; `compressed` outlives it.
class Decompressor {
 public:
  // open() and read() return the errors of decompress().
  static Result<std::unique_ptr<Decompressor>> open(Codec codec, BytesView compressed, size_t bytes_max);
  virtual ~Decompressor() = default;
  // Writes to the front of `into`, which must not be empty. Returns the number of bytes; 0 at the end.
  virtual Result<size_t> read(std::span<std::byte> into) = 0;
};

}  // namespace millrace::protocol
