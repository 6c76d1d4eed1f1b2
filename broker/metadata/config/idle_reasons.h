#pragma once

#include <string_view>

// Reasons why properties of brokers, topics and groups have no effect, as users read them.
namespace millrace::metadata::idle {

inline constexpr std::string_view kNoShareGroups = "share groups are not supported";
inline constexpr std::string_view kNoStreamsGroups = "streams groups are not supported";
inline constexpr std::string_view kNoOffload = "the coordinator computes assignments itself";
inline constexpr std::string_view kNoPreallocation = "segment files grow as records arrive";

}  // namespace millrace::metadata::idle
