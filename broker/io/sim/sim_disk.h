#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::io::sim {

// A simulated file: its current content, and what would survive a power loss. Not thread-safe; guarded by
// SimFileSystem.
class SimInode {
 public:
  const std::vector<std::byte>& content() const { return content_; }
  void write(uint64_t position, BytesView bytes);
  void truncate(uint64_t size);
  void flush();
  // Simulates a failed flush. Unflushed bytes stay readable but never become durable. The file system's journal keeps a
  // new size.
  void fail_flush() {
    std::erase_if(pending_, [](const Change& change) { return !change.is_truncate; });
  }
  void lose_pages();  // The file keeps its size.
  bool is_durable() const { return content_ == durable_; }
  void flip_bit(uint64_t bit);

  // The page cache has the whole file until evict() drops the pages that have no unflushed writes.
  void evict();
  bool is_cached(uint64_t position, uint64_t size) const;
  void cache(uint64_t position, uint64_t size);

  // Returns the file after a power loss. All flushed data survive. Of the rest survives nothing, a prefix whose last
  // write is torn at some byte, or any subset of pages.
  std::shared_ptr<SimInode> after_power_loss(SimRandom& random) const;

 private:
  struct Change {
    bool is_truncate = false;
    uint64_t position = 0;  // or the new size of a truncation
    std::vector<std::byte> bytes;
  };
  static void apply(std::vector<std::byte>& content, const Change& change, size_t bytes_max);

  std::vector<std::byte> content_;
  std::vector<std::byte> durable_;
  std::vector<Change> pending_;  // changes from durable_ to content_
  std::set<uint64_t> evicted_;   // numbers of pages
};

// The file names of a simulated disk: the current ones, and those that would survive a power loss. A null inode is a
// directory. Paths are normalized. Not thread-safe.
class SimNames {
 public:
  using Table = std::map<std::string, std::shared_ptr<SimInode>, std::less<>>;

  const Table& now() const { return now_; }
  bool is_directory(const std::string& path) const;
  void link(const std::string& path, std::shared_ptr<SimInode> inode);  // null: creates a directory
  void unlink(const std::string& path);
  void rename(const std::string& from, const std::string& to);
  void flush(const std::string& directory);
  // Keeps a prefix of each directory's unflushed changes, and applies after_power_loss() to each file.
  void lose_power(SimRandom& random);

 private:
  struct Change {
    enum class Kind : uint8_t { link, unlink, rename } kind;
    std::string path;
    std::string to;
    std::shared_ptr<SimInode> inode;
    std::string directory() const;  // the directory whose flush makes the change durable
  };
  static void apply(Table& table, const Change& change);
  void change(Change change);

  Table now_;
  Table durable_;
  std::vector<Change> pending_;
};

// Removes trailing and repeated slashes and leading "./".
std::string normalize_path(std::string_view path);

}  // namespace millrace::io::sim
