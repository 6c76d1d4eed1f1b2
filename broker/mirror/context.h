#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/base/logger.h"
#include "broker/io/file_system.h"
#include "broker/io/task.h"
#include "broker/kafka_client/transport.h"
#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/records/field_codec.h"
#include "broker/mirror/messages.h"
#include "broker/mirror/schema_import.h"

namespace millrace::coordinator {
class GroupCoordinator;
}
namespace millrace::replication {
class PartitionManager;
}
namespace millrace::tiering {
class RemoteReader;
}

namespace millrace::mirror {

using io::Completion;
using io::Done;
using io::Task;
using metadata::Mirror;
using metadata::MirroredTopic;
using Stage = MirroredTopic::Stage;

inline const Logger kLog("mirror");

// Gives the transport the TLS and the login of a Kafka client's settings. `is_tenant`: they must not use the broker's
// files or cloud identity. It does not block. Errors have complete messages without secrets.
using UseSettings = std::function<Status(const ConfigValues& settings, bool is_tenant, kafka_client::Transport&)>;

// What mirrors use of their broker. All their work runs on `loop`. The pointers are borrowed.
struct Context {
  io::EventLoop* loop = nullptr;
  Clock* clock = nullptr;
  io::Random* random = nullptr;
  io::FileSystem* fs = nullptr;
  io::Network* network = nullptr;
  const metadata::ImageStore* images = nullptr;
  replication::PartitionManager* partitions = nullptr;
  tiering::RemoteReader* remote_reader = nullptr;  // null without an object store
  coordinator::GroupCoordinator* groups = nullptr;
  metadata::BrokerConfigView config;
  std::string data_directory;
  UseSettings use_settings;             // empty: only sources without TLS and login can be reached
  OpenSchemaImport open_schema_import;  // empty while the schema registry is off

  std::function<bool()> is_controller;
  std::function<void(metadata::ChangeMirrors, std::function<void(Status)>)> change_metadata;  // on this broker
  std::function<void(metadata::AlterConfigs, std::function<void(Result<metadata::AlterConfigsReply>)>)> alter_configs;
  std::function<void()> create_offsets_topic;
  std::function<void(BrokerId, Step, Bytes, Duration timeout, std::function<void(Result<Bytes>)>)> call_broker;

  metadata::ImagePointer image() const { return images->load(); }
  Completion<Done> sleep(Duration time) const { return io::after(*loop, time); }

  template <class Response>
  Task<Result<Response>> call(BrokerId broker, Step step, Bytes body) const {
    constexpr Duration kTimeout = std::chrono::seconds(4);
    Completion<Result<Bytes>> answer;
    call_broker(broker, step, std::move(body), kTimeout, answer.callback(*loop));
    const Result<Bytes> response = co_await answer;
    if (!response) co_return Error{Errc::io, name_of(broker) + ": " + response.error().context};
    co_return metadata::decode_value<Response>(response->view());
  }

  // These also wait until this broker's image has the change.
  Task<Status> change(metadata::ChangeMirrors command,
                      std::function<bool(const metadata::ClusterImage&)> is_applied) const;
  Task<Status> set_mirror(std::optional<Mirror> expected, std::optional<Mirror> next) const;
  // Steps for more than kPartitionsPerCommandMax partitions take several commands.
  Task<Status> step_topics(std::vector<metadata::StepTopics::Step> steps) const;
};

// The entries of the mirror's topics. They are valid as long as the image.
std::vector<const MirroredTopic*> topics_of(const metadata::ClusterImage& image, std::string_view mirror);

// A complete message for people.
std::string message_of(const Error& error);
std::string name_of(const std::string& topic, PartitionIndex partition);  // such as orders-3
inline std::string text_of(Offset offset) { return std::to_string(offset.value()); }

template <class T>
Task<Done> pass_result(Task<T> task, std::function<void(std::optional<T>)> done) {
  T result = co_await task;
  done(std::move(result));
  co_return {};
}

// Cancels the task, and returns nothing, if it takes longer than `limit`.
template <class T>
Task<std::optional<T>> within(io::EventLoop& loop, Duration limit, Task<T> task) {
  Completion<std::optional<T>> first;
  const std::function<void(std::optional<T>)> done = first.callback(loop);
  const Task<Done> running = pass_result<T>(std::move(task), done);
  loop.run_after(limit, [done] { done(std::nullopt); });
  std::optional<T> result = co_await first;
  co_return result;
}

}  // namespace millrace::mirror
