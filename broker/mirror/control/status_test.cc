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

}  // namespace
}  // namespace millrace::mirror
