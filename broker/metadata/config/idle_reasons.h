#pragma once

#include <string_view>

// Reasons why properties of brokers, topics and groups have no effect, as users read them.
namespace millrace::metadata::idle {

inline constexpr std::string_view kAssignsAtOnce = "the coordinator assigns the partitions of share groups at once";
inline constexpr std::string_view kNoOffload = "the coordinator computes assignments itself";
inline constexpr std::string_view kNoPreallocation = "segment files grow as records arrive";

}  // namespace millrace::metadata::idle
