#pragma once

#include <string>
#include <string_view>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// A hidden entry of the configuration of a restored cluster whose cluster ID already had a folder in the bucket. It is
// committed before the cluster has any object, and never changes.
inline constexpr std::string_view kBucketFolder = "millrace.controller.bucket.folder";

// The name of the folder with the cluster's tiered objects, without a slash.
inline std::string bucket_folder_of(const ClusterImage& image, const std::string& cluster_id) {
  const auto found = image.cluster_config.find(kBucketFolder);
  return found == image.cluster_config.end() ? cluster_id : found->second;
}

}  // namespace millrace::metadata
