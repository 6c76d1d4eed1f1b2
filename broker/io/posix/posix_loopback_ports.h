#pragma once

#include <map>

#include "broker/base/mutex.h"
#include "broker/io/loopback_ports.h"

namespace millrace::io::posix {

// Finds free ports by binding them. A program may take seconds to bind its port, so each chosen port is also claimed
// until this object is destroyed. Other objects of this class, in any process, do not choose a claimed port.
class PosixLoopbackPorts final : public LoopbackPorts {
 public:
  PosixLoopbackPorts() = default;
  ~PosixLoopbackPorts() override;
  PosixLoopbackPorts(const PosixLoopbackPorts&) = delete;
  PosixLoopbackPorts& operator=(const PosixLoopbackPorts&) = delete;

  Result<uint16_t> choose(uint16_t preferred, const std::set<uint16_t>& taken) override;

 private:
  bool claim(uint16_t port);  // false if another object has claimed it

  Mutex mutex_;                                        // a leaf
  std::map<uint16_t, int> claims_ GUARDED_BY(mutex_);  // descriptors by port
};

}  // namespace millrace::io::posix
