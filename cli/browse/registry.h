#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/schemas/client/client.h"

namespace millrace::browse {

class Schema;
struct SchemaId;

// The schemas of a registry that has Confluent's API. Caches schemas and failures, and limits the rate of requests.
// The cache holds what the client's login may read, so other logins need registries of their own. Thread-safe.
//
// Calls may block. Errors have the codes of schema_client::Client, and a complete sentence.
class Registry {
 public:
  static constexpr int32_t kLatest = -1;
  struct Version {
    int32_t number = 0, id = 0;
  };

  // Sends no request. The clock must outlive the registry.
  static std::unique_ptr<Registry> over(schema_client::Client client, const Clock& clock, bool is_built_in = false);
  // For people with fewer permissions than the client's login. It finds only the schemas that are registered for the
  // topic of the given subject, because a writer can put any ID into a record.
  static std::unique_ptr<Registry> confined_to_topics(schema_client::Client client, const Clock& clock);
  virtual ~Registry() = default;

  // The subject may be "". It lets the registry choose between contexts, which have their own IDs.
  virtual Result<std::shared_ptr<const Schema>> find(const SchemaId& id, const std::string& subject) = 0;
  // This is not cached.
  virtual Result<Version> version_of(const std::string& subject, int32_t number) = 0;
  // Returns the subject if it exists, or else its only namesake in another context. The error is conflict if there are
  // several, or only soft-deleted ones. This is not cached.
  virtual Result<std::string> locate(const std::string& subject) = 0;
};

inline Error no_registry() {
  return {Errc::unsupported_version, "The cluster runs no schema registry, and --schema-registry names no other one."};
}
// Whether the error says that there is no such schema, as opposed to leaving that open.
inline bool is_absence(const Error& error) {
  return error.code == Errc::not_found || error.code == Errc::unsupported_version;
}
inline bool is_outage(const Error& error) {
  return error.code == Errc::io || error.code == Errc::timed_out || error.code == Errc::shutting_down;
}

}  // namespace millrace::browse
