#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config_table.h"

// Which settings of a topic a mirror copies.
namespace millrace::metadata {

// False for the settings that describe a cluster's replicas and disks, such as min.insync.replicas, and for unknown
// ones.
bool is_mirrored_config(std::string_view name);

// An effective setting of a topic at the source.
struct SourceSetting {
  std::string name;
  std::string value;
  bool is_set_on_topic = false;
  bool is_built_in = false;  // neither the topic nor a broker sets it
};

struct MirroredConfig {
  ConfigValues values;                // to set on the copy
  std::vector<std::string> left_out;  // each as "NAME=VALUE: reason"
};

// `defaults` are the effective values of a topic without settings at the target. The copy gets what the source's topic
// sets, and what differs from them.
MirroredConfig mirrored_config(const std::vector<SourceSetting>& settings, const ConfigValues& defaults);

}  // namespace millrace::metadata
