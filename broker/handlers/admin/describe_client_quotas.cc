// DescribeClientQuotas (48): lists the entities that match a filter, with the limits that are set on them.

#include "broker/protocol/messages/describe_client_quotas.h"

#include <algorithm>
#include <map>

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/quota_entities.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using metadata::kQuotaEntityTypes;
using metadata::QuotaEntity;
using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;

constexpr int8_t kMatchName = 0, kMatchDefault = 1, kMatchAny = 2;

struct QuotaMatch {
  int8_t type = kMatchAny;
  std::string name;  // for kMatchName
};
using QuotaFilter = std::map<std::string_view, QuotaMatch>;  // by entity type

Result<QuotaFilter> quota_filter_of(const DescribeClientQuotasRequest& request) {
  QuotaFilter filter;
  for (const auto& component : request.components) {
    const metadata::QuotaEntityType* const type = metadata::find_quota_entity_type(component.entity_type);
    if (type == nullptr) {
      return Error{component.entity_type.empty() ? Errc::invalid_argument : Errc::unsupported_version,
                   "an entity type must be user, client-id or ip"};
    }
    if (component.match_type < kMatchName || component.match_type > kMatchAny) {
      return Error{Errc::invalid_argument, "match type " + std::to_string(component.match_type)};
    }
    if (component.match.has_value() != (component.match_type == kMatchName)) {
      return Error{Errc::invalid_argument, "an exact match needs a name, and other matches have none"};
    }
    if (!filter.emplace(type->name, QuotaMatch{component.match_type, component.match.value_or("")}).second) {
      return Error{Errc::invalid_argument, component.entity_type + " appears more than once in the filter"};
    }
  }
  if (const auto ip = filter.find("ip"); ip != filter.end()) {
    if (filter.size() > 1) return Error{Errc::invalid_argument, "an ip cannot be combined with a user or client-id"};
    ip->second.name = metadata::canonical_ip(ip->second.name).value_or("");
  }
  return filter;
}

// A strict filter excludes entities with parts that it does not name.
bool passes_filter(const QuotaEntity& entity, const QuotaFilter& filter, bool is_strict) {
  return std::all_of(kQuotaEntityTypes.begin(), kQuotaEntityTypes.end(), [&](const metadata::QuotaEntityType& type) {
    const QuotaEntity::Part& name = entity.*type.part;
    const auto match = filter.find(type.name);
    if (match == filter.end()) return !is_strict || !name;
    if (!name) return false;
    if (match->second.type == kMatchAny) return true;
    return name->empty() ? match->second.type == kMatchDefault : *name == match->second.name;
  });
}

void describe_entity(auto& out, const QuotaEntity& entity, const metadata::QuotaLimits& limits) {
  for (const metadata::QuotaEntityType& type : kQuotaEntityTypes) {
    const QuotaEntity::Part& name = entity.*type.part;
    if (!name) continue;
    out.entity.push_back({.entity_type = std::string(type.name), .entity_name = name->empty() ? std::nullopt : name});
  }
  for (const auto& [key, limit] : limits) {
    out.values.push_back({.key = std::string(metadata::quota_key_name(key)), .value = limit});
  }
}

void handle_describe_client_quotas(Services& services, RequestContext context, DescribeClientQuotasRequest request,
                                   Reply<DescribeClientQuotasResponse> reply) {
  DescribeClientQuotasResponse response;
  if (const auto denied = Access(services, context).deny(on_cluster(Operation::describe_configs))) {
    denied->set(response);
    response.entries.reset();
    return reply.send(response);
  }
  const Result<QuotaFilter> filter = quota_filter_of(request);
  if (!filter) {
    set_outcome(response, filter.error());
    response.entries.reset();
    return reply.send(response);
  }
  set_outcome(response, Unit{});
  auto& entries = response.entries.emplace();
  if (const auto quotas = services.images->load()->quotas) {
    for (const auto& [entity, limits] : quotas->entities) {
      if (passes_filter(entity, *filter, request.strict)) describe_entity(entries.emplace_back(), entity, limits);
    }
  }
  reply.send(response);
}

}  // namespace

void run_describe_client_quotas(RawRequest request) { run_typed<&handle_describe_client_quotas>(std::move(request)); }

}  // namespace millrace::server::handlers
