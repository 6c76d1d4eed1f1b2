#pragma once

#include <array>
#include <string_view>

#include "broker/metadata/image/client_quotas.h"

namespace millrace::metadata {

// The parts of a QuotaEntity under the names that requests use.
struct QuotaEntityType {
  std::string_view name;
  QuotaEntity::Part QuotaEntity::*part;
};
inline constexpr std::array kQuotaEntityTypes{QuotaEntityType{"user", &QuotaEntity::user},
                                              QuotaEntityType{"client-id", &QuotaEntity::client_id},
                                              QuotaEntityType{"ip", &QuotaEntity::ip}};

// Returns null for an unknown name.
inline const QuotaEntityType* find_quota_entity_type(std::string_view name) {
  for (const QuotaEntityType& type : kQuotaEntityTypes) {
    if (type.name == name) return &type;
  }
  return nullptr;
}

}  // namespace millrace::metadata
