#pragma once

#include <string>

#include "broker/tiering/context.h"
#include "broker/tiering/format.h"
#include "broker/tiering/keys.h"
#include "broker/tiering/task.h"

namespace millrace::tiering {

// Whether an error of a read means that the object is missing or corrupt.
inline bool is_damage(const Error& error) { return error.code == Errc::not_found || error.code == Errc::corrupt; }

// The cluster's folder in the object store, for the coroutines of one loop. Errors are those of ObjectStore. Reads also
// fail with corrupt, if a second download has the wrong checksum, too. Errors for damage name the object.
class Bucket {
 public:
  Bucket(const Context& context, io::EventLoop& loop)
      : store_(*context.store), loop_(loop), folder_(context.cluster_id + "/") {}

  io::EventLoop& loop() const { return loop_; }
  Completion<Status> put(const std::string& key, objects::Content content);
  Completion<Status> put(const std::string& key, Bytes bytes) {
    return put(key, objects::content_of(std::move(bytes)));
  }
  Completion<Status> remove(const std::string& key);
  Completion<Result<objects::Listing>> list(const std::string& prefix, const std::string& page);

  Task<Result<Manifest>> read_manifest(const RemoteLogId& log, const ObjectId& id);
  Task<Result<ObjectEntry>> read_entry(const RemoteLogId& log, const ObjectName& name);
  Task<Result<AbortedList>> read_aborted(RemoteLogId log, const ObjectEntry& object);
  Task<Result<storage::LogHistory>> read_history(const RemoteLogId& log, const ObjectEntry& object);
  Task<Result<Bytes>> read_block(const RemoteLogId& log, const ObjectEntry& object, size_t index);

 private:
  template <class T>
  Task<Result<T>> read(std::string key, objects::ByteRange range, std::function<Result<T>(const Bytes&)> verify);
  template <class Section>
  Task<Result<Section>> read_section(std::string key, uint64_t from, uint64_t to, const ObjectId& id);

  objects::ObjectStore& store_;
  io::EventLoop& loop_;
  const std::string folder_;
};

// Spaces requests so that they keep to the rate of a dynamic broker property, in bytes per second.
class RateLimit {
 public:
  RateLimit(const Context& context, io::EventLoop& loop, const ConfigKey& rate)
      : context_(context), loop_(loop), key_(rate) {}
  Task<Done> pay(uint64_t bytes);

 private:
  const Context& context_;
  io::EventLoop& loop_;
  const ConfigKey& key_;
  Semaphore turn_{loop_, 1};
  TimePoint last_at_{};
  uint64_t last_bytes_ = 0;
};

}  // namespace millrace::tiering
