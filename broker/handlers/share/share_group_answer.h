#pragma once

#include <optional>
#include <string>

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/features.h"

// Shared by the handlers that the coordinator of a share group serves.
namespace millrace::server::handlers {

inline std::optional<security::Denial> deny_without_share_groups(const metadata::ClusterImage& image) {
  if (version_level(image) >= metadata::kShareGroupsLevel) return std::nullopt;
  return security::Denial{protocol::ErrorCode::unsupported_version, "Share groups need level 7 of millrace.version."};
}

// A response to a change of offsets that has failed as a whole.
template <class Response>
Response refused_share_change(const std::string& group, coordinator::GroupErrc error) {
  using coordinator::GroupErrc;
  Response response{.error_code = wire(error)};
  if (error == GroupErrc::non_empty_group) response.error_message = about_group(group, "has members.");
  if (error == GroupErrc::group_id_not_found) {
    response.error_message = about_group(group, "does not exist or is not a share group.");
  }
  return response;
}

}  // namespace millrace::server::handlers
