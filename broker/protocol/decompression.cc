#include <algorithm>
#include <memory>
#include <vector>

#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include "broker/base/endian.h"
#include "broker/base/ensure.h"
#include "broker/base/mutex.h"
#include "broker/protocol/compression.h"
#include "broker/protocol/snappy_framing.h"

namespace millrace::protocol {
namespace {

constexpr int kGzipWindow = 15 + 16;  // zlib: largest window, gzip header
constexpr size_t kFirstOutputBytes = 64u << 10;

Error broken(std::string_view codec) {
  return Error{Errc::invalid_record, std::string(codec) + " data of the batch does not decode"};
}
Error too_large(size_t bytes_max) {
  return Error{Errc::message_too_large, "the batch decompresses to more than " + std::to_string(bytes_max) + " bytes"};
}

Bytef* zlib_bytes(const std::byte* bytes) { return reinterpret_cast<Bytef*>(const_cast<std::byte*>(bytes)); }

class PlainReader final : public Decompressor {
 public:
  explicit PlainReader(BytesView input) : input_(input) {}
  Result<size_t> read(std::span<std::byte> into) override {
    const size_t size = std::min(into.size(), input_.size());
    std::copy_n(input_.begin(), size, into.begin());
    input_ = input_.subspan(size);
    return size;
  }

 private:
  BytesView input_;
};

class GzipReader final : public Decompressor {
 public:
  explicit GzipReader(BytesView input) {
    ENSURE(inflateInit2(&stream_, kGzipWindow) == Z_OK);
    stream_.next_in = zlib_bytes(input.data());
    stream_.avail_in = static_cast<uInt>(input.size());
  }
  ~GzipReader() override { inflateEnd(&stream_); }
  Result<size_t> read(std::span<std::byte> into) override {
    const auto offered = static_cast<uInt>(std::min<size_t>(into.size(), UINT32_MAX));
    stream_.next_out = zlib_bytes(into.data());
    stream_.avail_out = offered;
    while (!is_over_ && stream_.avail_out == offered) {
      const int outcome = inflate(&stream_, Z_NO_FLUSH);
      if (outcome == Z_STREAM_END) {
        is_over_ = stream_.avail_in == 0;
        if (!is_over_ && inflateReset(&stream_) != Z_OK) return broken("gzip");  // another member follows
      } else if (outcome != Z_OK || (stream_.avail_in == 0 && stream_.avail_out != 0)) {
        return broken("gzip");
      }
    }
    return size_t{offered - stream_.avail_out};
  }

 private:
  z_stream stream_{};
  bool is_over_ = false;
};

// Decodes one block at a time: 32 KiB if the data are framed, otherwise all of them.
class SnappyReader final : public Decompressor {
 public:
  SnappyReader(BytesView input, size_t bytes_max) : input_(input), is_framed_(is_xerial(input)), bytes_max_(bytes_max) {
    if (is_framed_) input_ = input_.subspan(kXerialHeaderBytes);
  }
  Result<size_t> read(std::span<std::byte> into) override {
    while (block_.empty() && !is_over_) TRY(next_block());
    const size_t size = std::min(into.size(), block_.size());
    std::copy_n(block_.data(), size, into.begin());
    block_ = block_.slice(size, block_.size() - size);
    return size;
  }

 private:
  Status next_block() {
    is_over_ = !is_framed_ || input_.empty();
    if (!is_framed_) return decode(input_);
    if (is_over_) return ok();
    if (input_.size() < sizeof(int32_t)) return broken("snappy");
    const int32_t size = load_big_endian<int32_t>(input_.data());
    input_ = input_.subspan(sizeof size);
    if (size < 0 || static_cast<size_t>(size) > input_.size()) return broken("snappy");
    const BytesView block = input_.first(static_cast<size_t>(size));
    input_ = input_.subspan(block.size());
    return decode(block);
  }
  Status decode(BytesView block) {
    const auto* chars = reinterpret_cast<const char*>(block.data());
    size_t size = 0;
    if (snappy_uncompressed_length(chars, block.size(), &size) != SNAPPY_OK) return broken("snappy");
    if (size > bytes_max_) return too_large(bytes_max_);
    // The format cannot shrink data by more than about 1:21. So a larger announced size is false, and would only cost
    // memory.
    constexpr size_t kSnappyRatioMax = 64;
    if (size > (block.size() + 1) * kSnappyRatioMax) return broken("snappy");
    block_ = Bytes::uninitialized(size);
    if (snappy_uncompress(chars, block.size(), reinterpret_cast<char*>(block_.mutable_data()), &size) != SNAPPY_OK)
      return broken("snappy");
    return ok();
  }

  BytesView input_;
  const bool is_framed_;
  const size_t bytes_max_;
  bool is_over_ = false;
  Bytes block_;  // decoded, but not read yet
};

class Lz4Reader final : public Decompressor {
 public:
  explicit Lz4Reader(BytesView input) : input_(input) {
    ENSURE(!LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION)));
  }
  ~Lz4Reader() override { LZ4F_freeDecompressionContext(context_); }
  Result<size_t> read(std::span<std::byte> into) override {
    while (hint_ != 0) {
      size_t produced = into.size();
      size_t consumed = input_.size();
      hint_ = LZ4F_decompress(context_, into.data(), &produced, input_.data(), &consumed, nullptr);
      if (LZ4F_isError(hint_)) return broken("lz4");
      input_ = input_.subspan(consumed);
      if (hint_ != 0 && produced == 0 && consumed == 0) return broken("lz4");  // truncated input
      if (hint_ == 0 && !input_.empty()) return broken("lz4");
      if (produced != 0) return produced;
    }
    return size_t{0};
  }

 private:
  BytesView input_;
  LZ4F_dctx* context_ = nullptr;
  size_t hint_ = 1;
};

// Lets one thread at a time decode data with a large window. Usual levels need 8 MiB at most, but some clients' batches
// need up to 2^kZstdWindowLogMax bytes each.
class LargeWindow {
 public:
  explicit LargeWindow(BytesView input) {
    const unsigned long long size = window_of(input);
    if (size <= kUsualBytes) return;
    MutexLock lock(mutex_);
    while (is_taken_) changed_.wait(mutex_);
    is_taken_ = has_it_ = true;
  }
  ~LargeWindow() {
    if (!has_it_) return;
    MutexLock lock(mutex_);
    is_taken_ = false;
    changed_.notify_one();
  }
  LargeWindow(const LargeWindow&) = delete;
  LargeWindow& operator=(const LargeWindow&) = delete;

 private:
  static constexpr unsigned long long kUsualBytes = 8u << 20;
  // Returns the window size of the first frame. Byte 4 describes the header, and the next byte has the window size.
  // Exception: the window of a frame with a single segment is its content (RFC 8878).
  static unsigned long long window_of(BytesView input) {
    if (input.size() < 6) return 0;
    const auto descriptor = static_cast<uint8_t>(input[4]), window = static_cast<uint8_t>(input[5]);
    if ((descriptor & 0x20) != 0) return ZSTD_getFrameContentSize(input.data(), input.size());
    const unsigned long long base = 1ull << (10 + (window >> 3));
    return base + base / 8 * (window & 7);
  }
  static inline Mutex mutex_;  // locked last, and only briefly
  static inline Condition changed_;
  static inline bool is_taken_ GUARDED_BY(mutex_) = false;
  bool has_it_ = false;
};

class ZstdReader final : public Decompressor {
 public:
  explicit ZstdReader(BytesView input)
      : large_(input), context_(ZSTD_createDCtx()), input_{input.data(), input.size(), 0} {
    ENSURE(context_ != nullptr);
    ENSURE(!ZSTD_isError(ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, kZstdWindowLogMax)));
  }
  ~ZstdReader() override { ZSTD_freeDCtx(context_); }
  Result<size_t> read(std::span<std::byte> into) override {
    while (!is_over_) {
      ZSTD_outBuffer out{into.data(), into.size(), 0};
      const size_t hint = ZSTD_decompressStream(context_, &out, &input_);
      if (ZSTD_isError(hint)) return broken("zstd");
      is_over_ = hint == 0 && input_.pos == input_.size;
      if (!is_over_ && input_.pos == input_.size && out.pos < out.size) return broken("zstd");  // truncated input
      if (out.pos != 0) return out.pos;
    }
    return size_t{0};
  }

 private:
  const LargeWindow large_;
  ZSTD_DCtx* const context_;
  ZSTD_inBuffer input_;
  bool is_over_ = false;
};

// Limits the number of plain bytes.
class BoundedReader final : public Decompressor {
 public:
  BoundedReader(std::unique_ptr<Decompressor> reader, size_t bytes_max)
      : reader_(std::move(reader)), bytes_max_(bytes_max), left_(bytes_max) {}
  Result<size_t> read(std::span<std::byte> into) override {
    TRY_ASSIGN(const size_t got, reader_->read(into));
    if (got > left_) return too_large(bytes_max_);
    left_ -= got;
    return got;
  }

 private:
  const std::unique_ptr<Decompressor> reader_;
  const size_t bytes_max_;
  size_t left_;
};

std::unique_ptr<Decompressor> make_reader(Codec codec, BytesView compressed, size_t bytes_max) {
  switch (codec) {
    case Codec::none:
      return std::make_unique<PlainReader>(compressed);
    case Codec::gzip:
      return std::make_unique<GzipReader>(compressed);
    case Codec::snappy:
      return std::make_unique<SnappyReader>(compressed, bytes_max);
    case Codec::lz4:
      return std::make_unique<Lz4Reader>(compressed);
    case Codec::zstd:
      return std::make_unique<ZstdReader>(compressed);
  }
  return nullptr;
}

}  // namespace

Result<std::unique_ptr<Decompressor>> Decompressor::open(Codec codec, BytesView compressed, size_t bytes_max) {
  // zlib counts its input in 32 bits. No batch is nearly as large.
  if (compressed.size() > kDecompressedBytesMax) return too_large(bytes_max);
  std::unique_ptr<Decompressor> reader = make_reader(codec, compressed, bytes_max);
  if (reader == nullptr) return Errc::unsupported_compression;
  return std::unique_ptr<Decompressor>(std::make_unique<BoundedReader>(std::move(reader), bytes_max));
}

Result<Bytes> decompress(Codec codec, BytesView compressed, size_t bytes_max) {
  TRY_ASSIGN(const auto reader, Decompressor::open(codec, compressed, bytes_max));
  std::vector<std::byte> plain;  // grows by doubling, to one byte more than is allowed
  size_t used = 0;
  while (true) {
    if (used == plain.size()) plain.resize(std::min(bytes_max + 1, std::max(kFirstOutputBytes, plain.size() * 2)));
    TRY_ASSIGN(const size_t got, reader->read(std::span(plain).subspan(used)));
    if (got == 0) break;
    used += got;
  }
  plain.resize(used);
  return Bytes::adopt(std::move(plain));
}

}  // namespace millrace::protocol
