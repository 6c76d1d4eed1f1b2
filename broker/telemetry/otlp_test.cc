#include "broker/telemetry/otlp.h"

#include <cmath>

#include <gtest/gtest.h>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/io/sim/sim_random.h"
#include "broker/telemetry/otlp_test_support.h"
#include "broker/telemetry/series.h"

namespace millrace::telemetry {
namespace {

std::string example_message() {
  using namespace otlp;
  const std::string node = part(7, part(1, "node.id") + part(2, "\x18\x07"));
  return gauge("org.apache.kafka.latency.avg", point(2.5, attribute("topic", "t")) + point(std::nan(""))) +
         sum("errors", part(1, node + *from_hex("310300000000000000"))) + delta("d", point(1)) + histogram("h");
}

TEST(Otlp, gauges_and_cumulative_sums_become_series_and_other_kinds_are_counted) {
  const std::string message = example_message();
  const Result<Points> decoded = decode_otlp(message);
  ASSERT_TRUE(decoded);
  ASSERT_EQ(decoded->points.size(), 2u);
  EXPECT_EQ(series_of(decoded->points[0]), (Series{"latency_avg", {{"topic", "t"}}}));
  EXPECT_EQ(decoded->points[0].value, 2.5);
  EXPECT_EQ(series_of(decoded->points[1]), (Series{"errors_total", {{"node_id", "7"}}}));
  EXPECT_EQ(decoded->points[1].value, 3);
  EXPECT_EQ(decoded->unsupported, 2u);
}

TEST(Otlp, malformed_messages_are_refused) {
  for (const char* hex :
       {"0000", "0b", "0a", "0a01", "0a0112", "0901", "0affffffffffffffffff01", "08ffffffffffffffffffff01"}) {
    EXPECT_FALSE(decode_otlp(*from_hex(hex))) << hex;
  }
}

TEST(Otlp, points_and_attributes_are_limited) {
  std::string attributes;
  for (size_t i = 0; i <= kAttributesMax; ++i) attributes += otlp::attribute("k", "v");
  const std::string message = otlp::gauge("a", otlp::point(1, attributes)) + otlp::gauges(kPointsMax + 3);
  const Result<Points> decoded = decode_otlp(message);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->points.size(), kPointsMax);
  EXPECT_EQ(decoded->excess, 3u);
  EXPECT_EQ(decoded->unsupported, 1u);
}

TEST(Series, clients_cannot_choose_reserved_labels_or_long_texts) {
  EXPECT_EQ(series_of({.metric = "a{b}\n", .attributes = {{"user", "root"}, {"client-id", "x"}, {"empty", ""}}}),
            (Series{"a_b__", {}}));
  EXPECT_FALSE(series_of({.metric = "a", .attributes = {{"__name__", "up"}}}));
  EXPECT_FALSE(series_of({.metric = std::string(kNameBytesMax + 1, 'a')}));
  const std::string filler(kLabelValueBytesMax - 3, 'a');
  EXPECT_EQ(label_value("\n" + filler + "\xC3\xA4"), "\\n" + filler);
  EXPECT_EQ(label_value(filler + "aa\xC3\xA4"), filler + "aa");
  EXPECT_EQ(label_value(filler + "\x01"), filler);
}

TEST(Otlp, mutated_messages_are_refused_or_yield_valid_series) {
  const auto is_name = [](const std::string& name) {
    return !name.empty() &&
           to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  };
  const std::string example = example_message();
  size_t refused = 0, exported = 0;
  for (uint64_t seed = 0; seed < 20'000; ++seed) {
    io::sim::SimRandom random(seed);
    const std::string_view kept = std::string_view(example).substr(0, 1 + random.below(4 * example.size()));
    std::vector<char> message(kept.begin(), kept.end());  // of the exact size, for AddressSanitizer
    for (uint64_t left = 1 + random.below(4); left > 0; --left) {
      const size_t at = random.below(message.size());
      message[at] = static_cast<char>(random.next());
    }
    const Result<Points> decoded = decode_otlp({message.data(), message.size()});
    if (!decoded) {
      ++refused;
      continue;
    }
    for (const Point& point : decoded->points) {
      const std::optional<Series> series = series_of(point);
      if (!series) continue;
      ++exported;
      ASSERT_TRUE(is_name(series->name) && std::isfinite(point.value)) << "seed " << seed;
      for (const auto& [name, value] : series->labels)
        ASSERT_TRUE(is_name(name) && printable(value) == value) << "seed " << seed;
    }
  }
  EXPECT_GT(refused, 1000u);
  EXPECT_GT(exported, 1000u);
}

}  // namespace
}  // namespace millrace::telemetry
