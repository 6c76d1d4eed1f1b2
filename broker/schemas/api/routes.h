#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "broker/http/server/message.h"
#include "broker/schemas/message.h"

namespace millrace::schemas {

struct Call;
using Handler = Result<std::string>(Call& call);

// What a request needs from the leader of `_schemas`.
enum class Freshness : uint8_t {
  none,     // The response does not depend on the store.
  by_id,    // Any broker that has the schema answers at once. A refusal needs a confirmed leader.
  lasting,  // The same, but a broker first tries to catch up.
  current,  // The broker must catch up. A missing subject or version needs a confirmed leader.
  change,   // The leader decides. If nothing changes, it is only confirmed.
};

// A request's handler, and the decoded parts of its path.
struct Route {
  Handler* handler = nullptr;  // never null
  Freshness freshness = Freshness::none;
  std::string context{};  // of the prefix /contexts/NAME
  std::string subject{};  // qualified; the context if the path has no subject
  std::string version{}, id{}, guid{};
  http::NamedValues parameters{};

  bool may_be_stale() const { return freshness == Freshness::by_id || freshness == Freshness::lasting; }
};

Route route_of(const RestRequest& request);

}  // namespace millrace::schemas
