// Seeded histories of requests. tests/schemas has the tests of single requests, with real brokers.
#include <random>

#include <gtest/gtest.h>

#include "broker/schemas/api/api_test_support.h"

namespace millrace::schemas {
namespace {

RestRequest random_request(std::mt19937& random) {
  const auto pick = [&](std::initializer_list<const char*> all) {
    return std::string(all.begin()[random() % all.size()]);
  };
  const std::string subject = pick({"a", "b", "c", ":.x:a", ":.x:b"}), path = "/subjects/" + subject;
  const std::string version = pick({"1", "2", "3", "-1"});
  switch (random() % 8) {
    case 0:
    case 1:
      return {"DELETE", path, pick({"", "permanent=true"}), ""};
    case 2:
    case 3:
      return {"DELETE", path + "/versions/" + version, pick({"", "permanent=true"}), ""};
    case 4:
      return {pick({"PUT", "DELETE"}), "/config/" + subject, "", R"({"compatibility":"NONE"})"};
    default:
      break;
  }
  JsonObject body;
  body.text("schemaType", "JSON").text("schema", "{\"maximum\":" + pick({"1", " 1", "2", "3", "4"}) + "}");
  if (random() % 3 == 0)
    body.json("references",
              R"([{"name":"r","subject":")" + pick({"a", "b", ":.:c"}) + R"(","version":)" + version + "}]");
  return {"POST", path + "/versions", pick({"", "normalize=true"}), body.finish()};
}

// Replays a log whose first `cleaned` records are compacted, and have lost their tombstones.
void replay_compacted(const std::vector<NewRecord>& log, size_t cleaned, LoggedStore& into) {
  std::map<std::string, size_t> newest;
  for (size_t i = 0; i < cleaned; ++i) newest[log[i].key] = i;
  for (size_t i = 0; i < log.size(); ++i) {
    if (i >= cleaned || (newest[log[i].key] == i && log[i].value)) into.append(log[i]);
  }
}

void check_invariants(const Store& store, std::map<std::pair<std::string, int32_t>, uint64_t>& serials) {
  for (const auto& [subject, versions] : store.subjects()) {
    for (const auto& [number, version] : versions) {
      const Entry& entry = *version.entry;
      ASSERT_EQ(serials.try_emplace({std::string(entry.context), entry.id}, entry.serial).first->second, entry.serial);
      for (const Reference& one : entry.definition.references) {
        const Version* const target = store.find(qualified(entry.context, one.subject), one.version);
        ASSERT_TRUE(target != nullptr && (version.is_deleted || !target->is_deleted)) << version_name(subject, number);
      }
    }
  }
}

TEST(History, no_id_is_reused_no_reference_dangles_and_compaction_changes_nothing) {
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    LoggedStore registry;
    std::map<std::pair<std::string, int32_t>, uint64_t> serials;
    for (int step = 1; step <= 300; ++step) {
      registry.send(random_request(random));
      ASSERT_NO_FATAL_FAILURE(check_invariants(registry.store, serials));
      if (step % 30 != 0) continue;
      LoggedStore restarted;
      replay_compacted(registry.log, step % 60 == 0 ? registry.log.size() : random() % (registry.log.size() + 1),
                       restarted);
      ASSERT_EQ(restarted.listing(), registry.listing());
      ASSERT_EQ(restarted.store.highest_ids(), registry.store.highest_ids());
      ASSERT_EQ(restarted.store.bytes(), registry.store.bytes());
    }
    EXPECT_GT(serials.size(), 5U);
  }
}

TEST(History, damaged_requests_get_a_response_in_json) {
  std::mt19937 random(1);
  LoggedStore registry;
  for (int step = 0; step < 3000; ++step) {
    RestRequest request = random_request(random);
    constexpr std::string_view kBytes = "\"\\{}[],:./%-09\n\xff";
    std::string& text = request.body.empty() || step % 2 == 0 ? request.path : request.body;
    const size_t at = random() % text.size(), removed = random() % 3;
    text.replace(at, removed, 1, kBytes[random() % kBytes.size()]);
    const RestResponse response = registry.send(request);
    ASSERT_TRUE(response.status < 500 && parse_json_node(response.body)) << request.path << request.body;
  }
}

}  // namespace
}  // namespace millrace::schemas
