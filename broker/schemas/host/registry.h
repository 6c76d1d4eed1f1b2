#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/schemas/message.h"
#include "broker/storage/batch/schema_rule.h"

namespace millrace::server {
struct RequestContext;
}

namespace millrace::schemas {

struct Context;

struct RegistryMetrics {
  bool is_available = false;
  uint64_t schemas = 0, subjects = 0, bytes = 0, bad_records = 0;
  uint64_t succeeded = 0, refused = 0, failed = 0;  // requests
  uint64_t changes = 0, refused_batches = 0;
};

// A record's claim that its schema belongs to a subject.
struct Claim {
  storage::SchemaTag tag;
  std::string subject;  // or only its start
  bool ends_in_record_name = false;
};

// The schema registry of one broker. Thread-safe. Each `done` is called exactly once, on any thread. Destroy it after
// its loop has stopped. See docs/internals/schemas.md.
class Registry {
 public:
  explicit Registry(Context context);
  ~Registry();
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  void start();
  void note_image();  // after the partitions have it
  void stop();        // fails all waiting and later calls

  void serve(RestRequest request, const server::RequestContext& client, std::function<void(RestResponse)> done);
  void take_step(int8_t step, Bytes body, std::function<void(Result<Bytes>)> done);

  // Does not wait. "No" is certain only after settle() has succeeded for the claim. Returns nothing during a load, and
  // for a schema that settle() has yet to parse.
  std::optional<bool> holds(const Claim& claim) const;
  void settle(std::vector<Claim> claims, std::function<void(Status)> done);
  void count_refused_batch();

  RegistryMetrics metrics() const;

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace millrace::schemas
