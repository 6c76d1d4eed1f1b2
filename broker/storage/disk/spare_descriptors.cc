#include "broker/storage/disk/spare_descriptors.h"

#include <utility>

namespace millrace::storage {

SpareDescriptors::SpareDescriptors(io::FileSystem& fs, std::string path) : fs_(fs), path_(std::move(path)) {
  take_again();
}

bool SpareDescriptors::give_up_one() {
  MutexLock lock(mutex_);
  if (spares_.empty()) return false;
  spares_.pop_back();
  ++missing_;
  return true;
}

void SpareDescriptors::take_again() {
  MutexLock lock(mutex_);
  while (spares_.size() < kCount) {
    auto file = fs_.open(path_, io::OpenMode::create);
    if (!file) break;  // the next call tries again
    spares_.push_back(*std::move(file));
    --missing_;
  }
  static_cast<void>(static_cast<bool>(fs_.remove(path_)));  // the descriptors stay open
}

}  // namespace millrace::storage
