#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/base/result.h"

namespace millrace::io {

// A mounted file system that can be flushed as a whole. Thread-safe.
class Volume {
 public:
  virtual ~Volume() = default;
  virtual bool contains(const std::string& directory) const = 0;
  // Makes all files and names durable. Fails if any write to the disk has failed since the volume was opened.
  virtual Status flush() = 0;
};

// Opens the volume of a directory. Returns null if its flush() could not keep that promise.
using OpenVolume = std::function<std::unique_ptr<Volume>(const std::string& directory)>;

}  // namespace millrace::io
