// WireClient lists the users that have owners.

#include "broker/kafka_client/wire_client_test_support.h"
#include "broker/protocol/messages/put_user.h"

namespace millrace::admin {
namespace {

TEST_F(WireClientTest, owned_users_are_listed_page_by_page) {
  broker_.on<protocol::PutUserRequest>([](const protocol::PutUserRequest& request, int16_t) {
    protocol::PutUserResponse response;
    if (request.name.size() < 3) response.outsiders.push_back({.name = request.name + "a", .owner = "shop/a"});
    return response;
  });
  const std::vector<OwnedUser> users = client().describe_users_outside({"kafka"}).value();
  ASSERT_EQ(users.size(), 3U);
  EXPECT_EQ(users.back().name, "aaa");
}

TEST_F(WireClientTest, the_page_that_an_older_broker_repeats_is_listed_once) {
  broker_.on<protocol::PutUserRequest>([](const protocol::PutUserRequest&, int16_t) {
    protocol::PutUserResponse response;
    response.outsiders.push_back({.name = "a", .owner = "shop/a"});
    return response;
  });
  EXPECT_EQ(client().describe_users_outside({"kafka"}).value().size(), 1U);
}

}  // namespace
}  // namespace millrace::admin
