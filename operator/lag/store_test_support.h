#pragma once

#include <memory>
#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "operator/local/store.h"

namespace millrace::lag {

using kube::Json;

// An API server on a simulated disk.
class StoreTest : public testing::Test {
 protected:
  io::sim::SimFileSystem fs_;
  io::sim::SimClock clock_;
  io::sim::SimRandom random_{1};
  const std::unique_ptr<local::Store> store_ =
      std::move(*local::Store::open({.directory = "/state", .fs = &fs_, .clock = &clock_, .random = &random_}));
};

}  // namespace millrace::lag
