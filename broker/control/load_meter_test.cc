#include "broker/control/load_meter.h"

#include <gtest/gtest.h>

#include "broker/io/posix/process_usage.h"
#include "broker/io/sim/sim_event_loop.h"

namespace millrace::control {
namespace {

using std::chrono::seconds;

TEST(LoadMeter, tells_the_share_of_the_last_minute) {
  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler(clock, 1);
  const std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  double used = 0, busy = 0;  // CPU seconds so far, and CPU seconds used in each further second
  TimePoint counted = clock.now();
  LoadMeter meter(
      {.loop = loop.get(),
       .clock = &clock,
       .cpu_seconds =
           [&] {
             used += busy * std::chrono::duration<double>(clock.now() - std::exchange(counted, clock.now())).count();
             return used;
           },
       .cpus = 2,
       .disk = [] { return io::DiskSpace{.total_bytes = 200, .usable_bytes = 30, .used_bytes = 100}; }});
  EXPECT_EQ(meter.load(), metadata::BrokerLoad()) << "nothing is known yet";
  busy = 0.5;
  scheduler.run_for(seconds(11));
  EXPECT_EQ(meter.load().cpu_permille, 250);
  EXPECT_EQ(meter.load().disk_used_bytes, 100U);
  EXPECT_EQ(meter.load().disk_free_bytes, 30U);
  busy = 2;
  scheduler.run_for(seconds(30));
  EXPECT_GT(meter.load().cpu_permille, 250);
  EXPECT_LT(meter.load().cpu_permille, 1000) << "a moment is no minute";
  scheduler.run_for(seconds(65));
  EXPECT_EQ(meter.load().cpu_permille, 1000);
  loop->pause_until(clock.now() + seconds(300));
  scheduler.run_for(seconds(302));
  EXPECT_EQ(meter.load().cpu_permille, 1000) << "also after a long pause, as of a compaction";
}

TEST(LoadMeter, throttling_counts_as_usage_and_a_surge_shows_within_seconds) {
  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler(clock, 1);
  const std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  const TimePoint surge = clock.now() + seconds(100);
  const auto surged = [&] { return std::max(0.0, std::chrono::duration<double>(clock.now() - surge).count()); };
  LoadMeter meter({.loop = loop.get(),
                   .clock = &clock,
                   .cpu_seconds = [&] { return 0.1 * surged(); },
                   .cpus = 0.2,
                   .disk = [] { return io::DiskSpace(); },
                   .throttled_seconds = [&] { return 0.8 * surged(); },
                   .received_bytes = [&] { return static_cast<uint64_t>(4'000 * surged()); },
                   .sent_bytes = [&] { return static_cast<uint64_t>(8'000 * surged()); }});
  scheduler.run_for(seconds(116));
  using metadata::UsageRates;
  EXPECT_EQ(meter.load().recent,
            (UsageRates{.cpu_permille = 900, .cpu_millicores = 100, .received_bytes = 4'000, .sent_bytes = 8'000}));
  EXPECT_EQ(meter.load().minute,
            (UsageRates{.cpu_permille = 300, .cpu_millicores = 25, .received_bytes = 1'000, .sent_bytes = 2'000}));
}

TEST(LoadMeter, a_process_may_use_a_part_of_its_machine) {
  EXPECT_GT(io::posix::usable_cpus(), 0);
  EXPECT_LE(io::posix::usable_cpus(), std::thread::hardware_concurrency());
}

}  // namespace
}  // namespace millrace::control
