#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "broker/base/byte_source.h"
#include "broker/base/bytes.h"
#include "broker/base/result.h"

namespace millrace::objects {

inline constexpr size_t kObjectBytesMax = size_t{128} << 20;  // for one write, and for one read

inline constexpr size_t kChunkBytesMax = size_t{128} << 10;

// An object to write, which is `head` followed by `tail`. A store may read the tail several times, on any thread.
struct Content {
  Bytes head;
  SourceRange tail{};   // There is no tail if its source is null.
  uint32_t crc32c = 0;  // It covers both parts.

  size_t size() const { return head.size() + (tail.source ? tail.size : 0); }
};

Content content_of(Bytes bytes);

// Passes the content to `consume` in chunks of at most kChunkBytesMax. It withholds the last chunk unless the CRC is
// right, so damaged content is never consumed completely. Errors: corrupt, and those of `consume`.
Status for_each_chunk(const Content& content, const std::function<Status(BytesView)>& consume);

struct ByteRange {
  uint64_t position = 0;
  size_t size = 0;  // from 1 to kObjectBytesMax
};

struct Listing {
  struct Entry {
    std::string key;
    uint64_t size = 0;
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  std::string next_page;  // "": this is the last page
};

// The operations that all object stores agree on. Keys are relative to the configured prefix. Thread-safe.
//
// No call blocks. Each calls `done` exactly once, on any thread, possibly before it returns. A store retries transient
// failures by itself for a limited time. An error has a complete sentence that does not name the key, and one of these
// codes:
//   not_found          the object does not exist; no other code means that
//   permission_denied  the credentials are missing, wrong or insufficient
//   invalid_config     the endpoint, bucket or region is wrong
//   disk_full          the store has no space, or the bucket has reached its quota
//   corrupt            the content of a put cannot be read completely, or does not match its CRC
//   overloaded         too many calls are waiting
//   io                 the store is unreachable or unavailable
//   shutting_down      the store is being destroyed
// The code describes only the last attempt. A put or a removal that has failed with any code may have taken effect, or
// may take effect later. Therefore never write different bytes to one key.
class ObjectStore {
 public:
  template <class T>
  using Done = std::function<void(Result<T>)>;

  virtual ~ObjectStore() = default;

  virtual void put(std::string key, Content content, Done<Unit> done) = 0;
  // Returns fewer bytes only if the object ends earlier. The caller must verify them with its own checksums.
  virtual void get(std::string key, ByteRange range, Done<Bytes> done) = 0;
  // `page` is "" or the `next_page` of an earlier listing with the same prefix.
  virtual void list(std::string prefix, std::string page, Done<Listing> done) = 0;
  virtual void copy(std::string from, std::string to, Done<Unit> done) = 0;  // within the store
  virtual void remove(std::string key, Done<Unit> done) = 0;                 // succeeds if the object does not exist

  // Whether a removal has shown that the store keeps earlier versions, so that each one leaves a delete marker.
  virtual bool keeps_versions() const { return false; }
};

}  // namespace millrace::objects
