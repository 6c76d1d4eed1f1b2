// The size of a mirror's status.
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "broker/mirror/control/control_test_support.h"

namespace millrace::mirror {
namespace {

using StatusSize = ControlTest;

TEST_F(StatusSize, the_topics_of_all_applications_are_bounded_and_each_application_names_one) {
  constexpr size_t kGroups = 200, kTopics = 20, kNameBytes = 240;
  SourceGroup group;
  group.has_members = true;
  for (uint64_t i = 0; i < kTopics; ++i) {
    const Uuid id = Uuid::from_random(7, i + 1);
    create(std::string(kNameBytes, static_cast<char>('a' + i)), id, 1);
    group.positions[{id, PartitionIndex{0}}] = {};
  }
  for (size_t i = 0; i < kGroups; ++i) watch_.groups["g" + std::to_string(i)] = group;

  const Response::MirrorStatus status = status_of(watch_, *context_.image(), false);
  ASSERT_EQ(status.applications.size(), kGroups);
  EXPECT_EQ(status.applications.front().topics.size(), kTopics);
  size_t bytes = 0;
  for (const Response::SourceApplication& application : status.applications) {
    EXPECT_FALSE(application.topics.empty());
    bytes += application.topics.size() * kNameBytes;
  }
  EXPECT_LE(bytes, (size_t{256} << 10) + kGroups * kNameBytes);
}

// Without the list, the operator cannot pause the tenant, and a standby copies no ACLs.
TEST_F(StatusSize, a_tenant_cannot_make_the_list_too_large_to_decode) {
  Response response;
  Response::MirrorStatus& status = response.mirrors.emplace_back();
  status.properties = {{std::string(protocol::mirror_property::kTenantPrefixes), "t"}};
  status.topics.resize(45'000, {.name = "t12345", .left_out = std::vector(20, std::string(32, 'x'))});
  shorten(status, protocol::Reader::kDecodedBytesMax / 2);
  protocol::Writer writer;
  response.encode(writer, 0);
  const Result<Response> decoded = Response::decode(writer.take_bytes(), 0);
  ASSERT_TRUE(decoded) << decoded.error().to_string();
  EXPECT_EQ(decoded->mirrors.at(0).topics.size(), 45'000U);
}

TEST_F(StatusSize, details_go_first_and_only_a_tenant_loses_topics) {
  Response::MirrorStatus whole;
  const std::string text(1000, 'x');
  for (int i = 0; i < 100; ++i) {
    Response::TopicStatus& topic = whole.topics.emplace_back();
    topic.name = std::string(200, 't');
    topic.problem = text;
    topic.notes = topic.left_out = {text, text};
    topic.partitions.emplace_back().problem = text;
    whole.applications.push_back({"group", text, {text}, {text}});
  }
  const auto shortened = [&](size_t bytes, size_t topics, size_t bytes_max) {
    Response response;
    response.mirrors = {whole};
    shorten(response.mirrors.front(), bytes);
    protocol::Writer writer;
    protocol::begin_response(writer, protocol::ApiKey::manage_mirrors, 0, 1);
    response.encode(writer, 0);
    EXPECT_LE(protocol::finish_frame(writer).size(), bytes_max);
    EXPECT_EQ(response.mirrors.front().topics.size(), topics);
    return !response.mirrors.front().notes.empty();
  };
  EXPECT_FALSE(shortened(1'100'000, 100, 1'000'000));
  EXPECT_TRUE(shortened(200'000, 100, 200'000));
  EXPECT_TRUE(shortened(2'800, 100, 30'000));
  whole.properties = {{std::string(protocol::mirror_property::kTenantPrefixes), "t"}};
  EXPECT_TRUE(shortened(10 * (sizeof(Response::TopicStatus) + 280), 10, 3'200));
}

}  // namespace
}  // namespace millrace::mirror
