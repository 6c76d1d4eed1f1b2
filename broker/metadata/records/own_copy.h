#pragma once

#include <memory>

namespace millrace::metadata {

// Returns an ImageBuilder's own copy of a part of the image, which it makes at the first call.
template <class Part>
Part& own_copy(std::shared_ptr<Part>& own, const std::shared_ptr<const Part>& published) {
  if (!own) own = published ? std::make_shared<Part>(*published) : std::make_shared<Part>();
  return *own;
}

}  // namespace millrace::metadata
