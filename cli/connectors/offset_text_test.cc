#include "cli/connectors/offset_text.h"

#include <gtest/gtest.h>

namespace millrace::cli {
namespace {

ConnectorOffsets one_offset(const std::string& partition, const std::string& offset = R"({"lsn":1})") {
  return *parse_connector_offsets(R"({"offsets":[{"partition":)" + partition + R"(,"offset":)" + offset + "}]}");
}

OffsetMask shop_mask() {
  OffsetMask mask{.secrets = {{"${dir:/mnt/secrets/db:name}", "shop"}, {"${dir:/mnt/secrets/db:pw}", "shop!4711"}}};
  for (const auto& one : mask.secrets) mask.redactor.add_secret(one.second);
  return mask;
}

TEST(OffsetText, numbers_and_the_order_of_fields_stay_as_they_are) {
  const std::string offset = R"({"z":9223372036854775807,"a":123456789012345678901234567890,"f":0.10})";
  const auto again = shop_mask().restored(connector_offsets_json(shop_mask().concealed(one_offset("{}", offset))));
  EXPECT_EQ(again->begin()->second.offset, offset);
}

TEST(OffsetText, a_partition_is_found_whatever_the_order_of_its_fields) {
  const ConnectorOffsets stored = one_offset(R"({"b":1,"a":2})");
  EXPECT_EQ(offsets_at(stored, one_offset(R"({"a":2, "b":1})")).begin()->second.partition, R"({"b":1,"a":2})");
  EXPECT_EQ(offsets_at(stored, one_offset(R"({"a":3,"b":1})")).begin()->second.offset, "null");
}

TEST(OffsetText, partitions_are_sorted_by_number) {
  ConnectorOffsets all = one_offset(R"({"p":10})");
  all.merge(one_offset(R"({"p":2})"));
  EXPECT_EQ(all.at(offset_keys_in_order(all).front()).partition, R"({"p":2})");
}

TEST(OffsetText, values_of_secrets_become_placeholders) {
  const ConnectorOffsets stored = one_offset(R"({"ns":"db://u:shop!4711@host/shop"})");
  EXPECT_EQ(shop_mask().concealed(stored).begin()->second.partition,
            R"({"ns":"db://u:${dir:/mnt/secrets/db:pw}@host/${dir:/mnt/secrets/db:name}"})");
  EXPECT_TRUE(shop_mask().can_restore(stored));
}

TEST(OffsetText, other_forms_of_secrets_are_hidden_for_good) {
  const ConnectorOffsets stored = one_offset(R"({"ns":"u:shop%214711@host"})");
  OffsetMask mask = shop_mask();
  EXPECT_EQ(mask.concealed(stored).begin()->second.partition, R"({"ns":"u:[hidden]@host"})");
  EXPECT_FALSE(mask.can_restore(stored));
  EXPECT_FALSE(mask.can_restore(one_offset(R"({"ns":"${dir:/mnt/secrets/db:pw}"})")));
  mask.hides_all_strings = true;
  EXPECT_EQ(mask.concealed(stored).begin()->second.partition, R"({"ns":"[hidden]"})");
}

TEST(OffsetText, mistakes_are_refused) {
  for (const std::string entries : {R"({"partition":{},"ofset":{}})", R"({"partition":{},"offset":5})", "7", "{",
                                    R"({"partition":{},"offset":{}},{"partition":{},"offset":null})",
                                    R"({"partition":{"a":"${dir:"},"offset":{}})"}) {
    EXPECT_FALSE(shop_mask().restored(R"({"offsets":[)" + entries + "]}").has_value()) << entries;
  }
}

}  // namespace
}  // namespace millrace::cli
