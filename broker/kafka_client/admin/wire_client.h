#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/io/network.h"
#include "broker/kafka_client/client.h"
#include "broker/kafka_client/connection.h"
#include "broker/protocol/api_key.h"
#include "broker/protocol/error_code.h"

namespace millrace::admin {

inline constexpr Duration kRequestTimeout = std::chrono::seconds(10);

struct WireOptions {
  io::Network* network = nullptr;
  io::EventLoop* loop = nullptr;  // must run while the client exists; call the client from other threads
  const Clock* clock = nullptr;
  Duration request_timeout = kRequestTimeout;
  // Only for simulations, in which all loops run on the calling thread: called while the client waits for an answer.
  std::function<void()> run_loop{};
};

// Implements Client with one kafka_client::Connection at a time, which it keeps between calls. If a read fails on a
// kept connection, the client repeats it once on a new connection. It never repeats a failed change, because the change
// may have taken effect; the caller has to check. If a broker rejects a change because it is not the controller,
// nothing has taken effect: the client sends the change to the controller that the broker names, at most
// kControllerHopsMax times.
class WireClient final : public Client {
 public:
  static constexpr int kControllerHopsMax = 3;

  // What it means if a broker refuses TLS or the login. Either the client's settings are wrong, so that other brokers
  // would refuse it too, or that broker has not loaded its new certificates yet and counts as unreachable.
  enum class Denial : uint8_t { is_final, is_transient };

  WireClient(kafka_client::Transport transport, std::vector<io::Endpoint> bootstrap, Denial denial = Denial::is_final)
      : transport_(std::move(transport)), bootstrap_(std::move(bootstrap)), denial_(denial) {}

  Result<BrokersDescription> describe_brokers() override;
  Result<int32_t> describe_feature_level() override;
  Result<std::vector<TopicDescription>> describe_topics() override;
  Result<std::vector<TopicDescription>> describe_topics_named(const std::vector<std::string>& names) override;
  Result<std::optional<TopicDescription>> describe_topic(const std::string& name) override;
  Result<bool> has_records(const TopicDescription& topic) override;
  Result<Config> describe_config(const ConfigResource& resource) override;
  Result<std::map<std::string, Config>> describe_configs(
      const std::map<std::string, std::vector<std::string>>& keys_of_topics) override;
  Result<std::optional<DeletedTopic>> describe_deleted(const std::string& name) override;
  Status create_topic(const NewTopic& topic) override;
  Status grow_topic(const std::string& name, int32_t count) override;
  Status reassign(const std::string& topic, const Placement& placement) override;
  Status elect_preferred(BrokerId broker) override;
  Status alter_config(const ConfigResource& resource, const std::vector<ConfigChange>& changes) override;
  Status delete_topic(const std::string& name, const Uuid& id) override;
  Result<QuorumDescription> describe_quorum() override;
  Status add_voter(const NewVoter& voter) override;
  Status remove_voter(BrokerId id, const Uuid& directory) override;
  Result<UserAnswer> put_user(const UserChange& change) override;
  Result<std::vector<OwnedUser>> describe_users_outside(const std::vector<std::string>& name_spaces) override;
  Result<protocol::ManageMirrorsResponse> manage_mirrors(const protocol::ManageMirrorsRequest& request) override;
  Result<protocol::CallRegistryResponse> call_registry(const protocol::CallRegistryRequest& request) override;
  Result<std::optional<std::string>> describe_owner(const std::string& topic) override;
  Status set_owner(const std::string& topic, const std::string& name_space) override;

 private:
  Status ensure_link();
  Status link_to(const io::Endpoint& address);
  // The offsets of these partitions, in the same order. The connected broker must lead them.
  Result<std::vector<int64_t>> list_offsets(const std::string& topic, const std::vector<int32_t>& partitions,
                                            int64_t timestamp);
  // Connects if necessary. Error: unsupported_version if the broker supports none of these versions.
  Status require(protocol::ApiKey api, kafka_client::VersionRange ours);
  // Runs `change`, and repeats it at the next broker while the current one names another controller.
  Status at_controller(const std::function<Status()>& change);
  Status must_tell_sources();
  Status note_moves(std::vector<TopicDescription>& topics, std::optional<std::string> of_one);
  // Connects to the controller that the connected broker names. Error: not_controller if the broker names none, or
  // itself.
  Status move_to_controller();
  // For changes. Reads use read().
  template <class Request>
  Result<typename Request::Response> call_once(const Request& request);
  template <class Request>
  Result<typename Request::Response> read(const Request& request);
  int32_t request_timeout_ms() const;

  const kafka_client::Transport transport_;
  const std::vector<io::Endpoint> bootstrap_;
  const Denial denial_;
  std::unique_ptr<kafka_client::Connection> connection_;
};

class WireConnector final : public Connector {
 public:
  explicit WireConnector(WireOptions options) : options_(std::move(options)) {}
  using Connector::connect;
  Result<std::unique_ptr<Client>> connect(const std::string& bootstrap, const tls::Material* keys) override;

 private:
  const WireOptions options_;
};

// Parses "a:1,b:2". Error: invalid_argument.
Result<std::vector<io::Endpoint>> parse_bootstrap(const std::string& text);
// ok for code 0. Otherwise maps `code` to the error for callers, with the broker's message.
Status status_of(int16_t code, const std::optional<std::string>& message, const std::string& subject);

}  // namespace millrace::admin
