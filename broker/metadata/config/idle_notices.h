#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Finds the properties without effect that clients have set on topics, on groups or on one broker, so that the broker
// can name each of them once. A value that equals the default does not count. Not thread-safe.
class IdleNotices {
 public:
  struct Notice {  // the texts are static
    std::string_view property;
    std::string_view why;
  };

  explicit IdleNotices(BrokerId self) : self_(self) {}
  // Returns those that no earlier call has returned. Reads only the resources that differ between the images.
  std::vector<Notice> find_new(const ClusterImage& before, const ClusterImage& now);

 private:
  BrokerId self_;
  std::set<std::string_view> named_;
};

}  // namespace millrace::metadata
