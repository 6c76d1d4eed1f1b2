#pragma once

#include <gtest/gtest.h>

#include "broker/metadata/records/image_builder.h"
#include "broker/mirror/control/tasks.h"
#include "broker/mirror/source/source_test_support.h"
#include "broker/protocol/messages/describe_acls.h"
#include "broker/protocol/messages/describe_client_quotas.h"
#include "broker/replication/replication_test_support.h"

namespace millrace::mirror {

// The controller's broker with the mirror m, and its source. The test plays the other brokers.
class ControlTest : public ::testing::Test {
 protected:
  static constexpr BrokerId kLeader{1};

  ControlTest() {
    server_.serve<protocol::MetadataRequest>([this](const auto&) { return at_source_; });
    at_source_.brokers.push_back({0, server_.address.host, server_.address.port, std::nullopt});
    const ConfigValues properties{
        {"bootstrap.servers", server_.address.to_string()}, {"topics.pattern", ".*"}, {"groups.pattern", ".*"}};
    const auto access = std::make_shared<SourceAccess>();
    access->spec = Spec::parse(properties).value();
    access->transport.network = &network_;
    access->transport.loop = loop_.get();
    source_.use(access);
    record(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(Mirror{.name = "m", .properties = properties})});
  }

  void record(const metadata::MetadataRecord& change) {
    builder_.apply(builder_.current().applied.next(), change);
    images_.publish(builder_.image());
  }
  // Replaces the mirror by one that copies ACLs and quotas, but no groups.
  void copy_access(std::vector<metadata::Acl> copied = {}) {
    for (const metadata::Acl& acl : copied) record(metadata::AclRecord{acl, true});
    const ConfigValues properties{{"bootstrap.servers", server_.address.to_string()},
                                  {"topics.pattern", ".*"},
                                  {"acls.enable", "true"},
                                  {"quotas.enable", "true"}};
    record(metadata::MirrorRecord{
        "m", std::make_shared<const Mirror>(Mirror{.name = "m", .properties = properties, .acls = std::move(copied)})});
    server_.serve<protocol::DescribeClientQuotasRequest>(
        [](const auto&) { return protocol::DescribeClientQuotasResponse(); });
    server_.serve<protocol::DescribeAclsRequest>([this](const auto&) {
      protocol::DescribeAclsResponse response;
      for (const metadata::Acl& acl : acls_at_source_) {
        response.resources.push_back(
            {static_cast<int8_t>(acl.type),
             acl.name,
             static_cast<int8_t>(acl.pattern()),
             {{acl.principal, acl.host, static_cast<int8_t>(acl.operation), static_cast<int8_t>(acl.permission())}}});
      }
      return response;
    });
  }
  void create(const std::string& name, const Uuid& id, int32_t partitions) {
    record(metadata::TopicRecord{id, name});
    for (int32_t i = 0; i < partitions; ++i) {
      record(metadata::PartitionRecord{
          id,
          PartitionIndex{i},
          {.leader = kLeader, .leader_epoch = LeaderEpoch{0}, .replicas = {kLeader}, .isr = {kLeader}}});
    }
  }
  void put(const MirroredTopic& entry) {
    record(metadata::MirroredTopicRecord{entry.id, std::make_shared<const MirroredTopic>(entry)});
  }
  void show_at_source(const std::string& name, const Uuid& id, protocol::ErrorCode error = protocol::ErrorCode::none) {
    auto& topic = (at_source_.topics = {{}}).front();
    topic.name = name;
    topic.topic_id = id;
    topic.error_code = protocol::wire(error);
    topic.partitions.emplace_back();
  }
  template <class T>
  T run(Task<T> task) {
    ENSURE(scheduler_.run_until([&] { return task.await_ready(); }, std::chrono::minutes(1)));
    return task.await_resume();
  }

  replication::testing::Machine machine_;
  io::sim::SimScheduler scheduler_{machine_.clock, 1};
  io::sim::SimNetwork network_{scheduler_};
  const std::unique_ptr<io::sim::SimEventLoop> loop_ = scheduler_.make_loop();
  FakeSource server_{network_, *loop_};
  protocol::MetadataResponse at_source_;
  std::vector<metadata::Acl> acls_at_source_;
  metadata::ImageBuilder builder_;
  metadata::ImageStore images_;
  Context context_ = [this] {
    Context context;
    context.loop = loop_.get();
    context.clock = &machine_.clock;
    context.fs = &machine_.fs;
    context.network = &network_;
    context.images = &images_;
    context.data_directory = "/data";
    context.is_controller = [] { return true; };
    return context;
  }();
  SettingsStore settings_{context_};
  Watch watch_{context_, settings_, "m"};
  Source source_{context_};
  const Uuid id_ = Uuid::from_random(1, 2);  // of the topic t
};

}  // namespace millrace::mirror
