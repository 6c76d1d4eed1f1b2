#include "operator/sim/fake_cluster.h"

#include <algorithm>
#include <utility>

namespace millrace::admin {

class FakeCluster::FakeClient final : public Client {
 public:
  explicit FakeClient(FakeCluster& cluster) : cluster_(cluster) {}

  Result<BrokersDescription> describe_brokers() override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_brokers"));
    BrokersDescription result{.controller = BrokerId(0), .brokers = {}};
    for (int32_t id = 0; id < cluster_.brokers_; ++id) result.brokers.push_back({.id = BrokerId(id)});
    return result;
  }

  Result<int32_t> describe_feature_level() override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_feature_level"));
    return cluster_.feature_level_;
  }

  Result<protocol::ManageMirrorsResponse> manage_mirrors(const protocol::ManageMirrorsRequest& request) override {
    MirrorAnswers answer;
    {
      MutexLock lock(cluster_.mutex_);
      TRY(cluster_.begin("describe_mirrors"));
      answer = cluster_.mirrors_;
    }
    if (!answer) return Error{Errc::unsupported_version, "mirrors need a higher feature level"};
    return answer(request);
  }

  Result<protocol::CallRegistryResponse> call_registry(const protocol::CallRegistryRequest& request) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_schemas"));
    return cluster_.registry_ ? cluster_.registry_(request) : protocol::CallRegistryResponse();
  }

  Result<std::vector<TopicDescription>> describe_topics() override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_topics"));
    std::vector<TopicDescription> result;
    for (const auto& [name, topic] : cluster_.topics_) result.push_back(topic.description);
    return result;
  }

  Result<std::vector<TopicDescription>> describe_topics_named(const std::vector<std::string>& names) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_topics_named"));
    std::vector<TopicDescription> result;
    for (const std::string& name : names) {
      const auto found = cluster_.topics_.find(name);
      if (found != cluster_.topics_.end()) result.push_back(found->second.description);
    }
    return result;
  }

  Result<std::optional<TopicDescription>> describe_topic(const std::string& name) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_topic"));
    const auto found = cluster_.topics_.find(name);
    if (found == cluster_.topics_.end() || cluster_.lags_) return std::optional<TopicDescription>();
    return std::optional(found->second.description);
  }

  Result<bool> has_records(const TopicDescription& topic) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("has_records"));
    return cluster_.written_.contains(topic.name);
  }

  Result<Config> describe_config(const ConfigResource& resource) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_config"));
    TRY_ASSIGN(const Config* const config, cluster_.config_of(resource));
    return *config;
  }

  Result<std::map<std::string, Config>> describe_configs(
      const std::map<std::string, std::vector<std::string>>& keys_of_topics) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_configs"));
    std::map<std::string, Config> result;
    for (const auto& [name, keys] : keys_of_topics) {
      const auto found = cluster_.topics_.find(name);
      if (found == cluster_.topics_.end()) continue;
      Config& config = result[name];
      for (const std::string& key : keys) {
        const auto value = found->second.config.find(key);
        if (value != found->second.config.end()) config.insert(*value);
      }
    }
    return result;
  }

  Result<std::optional<std::string>> describe_owner(const std::string& topic) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_owner"));
    TRY(cluster_.config_of(topic_resource(topic)));
    return cluster_.keeps_owners_ ? std::optional(cluster_.topics_.at(topic).owner) : std::nullopt;
  }
  Status set_owner(const std::string& topic, const std::string& name_space) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("set_owner"));
    TRY(cluster_.config_of(topic_resource(topic)));
    cluster_.topics_.at(topic).owner = name_space;
    return cluster_.end("set_owner");
  }

  Result<std::optional<DeletedTopic>> describe_deleted(const std::string& name) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_deleted"));
    const auto found = cluster_.trash_.find(name);
    return found == cluster_.trash_.end() ? std::nullopt : std::optional(found->second);
  }
  Status create_topic(const NewTopic& topic) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("create_topic"));
    TRY(cluster_.create(topic));
    cluster_.changes_.push_back("create_topic " + topic.name);
    return cluster_.end("create_topic");
  }

  Status grow_topic(const std::string& name, int32_t count) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("grow_topic"));
    const auto found = cluster_.topics_.find(name);
    if (found == cluster_.topics_.end()) return Error{Errc::unknown_topic_or_partition, "topic " + name};
    TopicDescription& topic = found->second.description;
    if (count <= topic.partition_count()) return Error{Errc::invalid_partitions, "not more than there are"};
    cluster_.set_partitions(topic, count, topic.replica_count().value_or(1));
    cluster_.changes_.push_back("grow_topic " + name);
    return cluster_.end("grow_topic");
  }

  // The new replicas are in sync immediately.
  Status reassign(const std::string& name, const Placement& placement) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("reassign"));
    const auto found = cluster_.topics_.find(name);
    if (found == cluster_.topics_.end()) return Error{Errc::unknown_topic_or_partition, "topic " + name};
    for (PartitionDescription& partition : found->second.description.partitions) {
      const auto to = placement.find(partition.index);
      if (to == placement.end()) continue;
      partition.replicas = partition.in_sync = to->second;
      partition.leader = to->second.front();
    }
    cluster_.changes_.push_back("reassign " + name);
    return cluster_.end("reassign");
  }

  Status elect_preferred(BrokerId broker) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("elect_preferred"));
    cluster_.changes_.push_back("elect_preferred " + std::to_string(broker.value()));
    return cluster_.end("elect_preferred");
  }

  Status alter_config(const ConfigResource& resource, const std::vector<ConfigChange>& changes) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("alter_config"));
    TRY_ASSIGN(Config* const config, cluster_.config_of(resource));
    for (const ConfigChange& change : changes) {
      if (change.value) {
        (*config)[change.key] = *change.value;
      } else {
        config->erase(change.key);
      }
    }
    cluster_.changes_.push_back("alter_config " + resource.to_string());
    return cluster_.end("alter_config");
  }

  Status delete_topic(const std::string& name, const Uuid& id) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("delete_topic"));
    const auto found = cluster_.topics_.find(name);
    if (found == cluster_.topics_.end() || found->second.description.id != id) {
      return Error{Errc::unknown_topic_id, "topic " + name};
    }
    cluster_.topics_.erase(found);
    if (cluster_.operated_ != nullptr) cluster_.operated_->remove_topic(name);
    cluster_.changes_.push_back("delete_topic " + name);
    return cluster_.end("delete_topic");
  }

  // The brokers and voters are those of the FakeClusterAdmin.
  Result<QuorumDescription> describe_quorum() override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_quorum"));
    if (cluster_.operated_ == nullptr) return Error{Errc::unsupported_version, "DescribeQuorum"};
    QuorumDescription result{.high_watermark = 10};
    const std::set<int32_t> voters = cluster_.operated_->voters();
    for (const metadata::BrokerReport& broker : cluster_.operated_->state().brokers) {
      const QuorumMember member{broker.id, broker.directory_id, broker.fenced ? 0 : 10};
      (voters.contains(broker.id.value()) ? result.voters : result.observers).push_back(member);
    }
    return result;
  }
  Status add_voter(const NewVoter& voter) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("add_voter", /*is_shared=*/true));
    return cluster_.operated_->add_voter(voter.id.value());
  }
  Status remove_voter(BrokerId id, const Uuid&) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("remove_voter", /*is_shared=*/true));
    return cluster_.operated_->remove_voter(id.value());
  }

  Result<UserAnswer> put_user(const UserChange& change) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("put_user"));
    const auto known = cluster_.users_.find(change.name);
    const bool looks = change.intent == UserChange::Intent::look;
    if (looks) return UserAnswer{.rival = known == cluster_.users_.end() ? "" : known->second.owner};
    for (const auto& [name, other] : cluster_.users_) {
      const auto taken = std::ranges::find_first_of(change.aliases, other.aliases);
      if (name == change.name || taken == change.aliases.end()) continue;
      return Error{Errc::invalid_argument, *taken + " logs in as user " + name};
    }
    if (known != cluster_.users_.end() && known->second.owner != change.owner) {
      if (change.intent != UserChange::Intent::keep) return UserAnswer();
      if (known->second.owner != change.former_owner) return UserAnswer{.rival = known->second.owner};
    }
    if (change.intent == UserChange::Intent::keep) cluster_.users_.insert_or_assign(change.name, change);
    if (change.intent == UserChange::Intent::remove) cluster_.users_.erase(change.name);
    TRY(cluster_.end("put_user"));
    return UserAnswer();
  }
  Result<std::vector<OwnedUser>> describe_users_outside(const std::vector<std::string>& name_spaces) override {
    MutexLock lock(cluster_.mutex_);
    TRY(cluster_.begin("describe_users_outside"));
    std::vector<OwnedUser> result;
    for (const auto& [name, user] : cluster_.users_) {
      const std::string home = user.owner.substr(0, user.owner.find('/'));
      if (std::count(name_spaces.begin(), name_spaces.end(), home) == 0) result.push_back({name, user.owner});
    }
    return result;
  }

 private:
  FakeCluster& cluster_;
};

class FakeCluster::FakeConnector final : public Connector {
 public:
  explicit FakeConnector(FakeCluster& cluster) : cluster_(cluster) {}
  Result<std::unique_ptr<Client>> connect(const std::string&, const tls::Material*) override {
    return std::unique_ptr<Client>(std::make_unique<FakeClient>(cluster_));
  }

 private:
  FakeCluster& cluster_;
};

std::unique_ptr<Connector> FakeCluster::connector() { return std::make_unique<FakeConnector>(*this); }

std::optional<UserChange> FakeCluster::user(const std::string& name) const {
  MutexLock lock(mutex_);
  const auto found = users_.find(name);
  return found == users_.end() ? std::nullopt : std::optional(found->second);
}

void FakeCluster::share(FakeClusterAdmin& operated) { operated_ = &operated; }

void FakeCluster::set_reachable(bool reachable) {
  MutexLock lock(mutex_);
  reachable_ = reachable;
}

void FakeCluster::fail_next(const std::string& call, Error error, bool after_effect) {
  MutexLock lock(mutex_);
  faults_.insert_or_assign(call, Fault{std::move(error), after_effect});
}

void FakeCluster::on_change(std::function<std::optional<Error>(bool is_done)> hook) {
  MutexLock lock(mutex_);
  hook_ = std::move(hook);
}

void FakeCluster::put_topic(const NewTopic& topic) {
  MutexLock lock(mutex_);
  ENSURE(create(topic).has_value());
}

void FakeCluster::on_registry(RegistryAnswers answer) {
  MutexLock lock(mutex_);
  registry_ = std::move(answer);
}

void FakeCluster::on_mirrors(MirrorAnswers answer) {
  MutexLock lock(mutex_);
  mirrors_ = std::move(answer);
}

void FakeCluster::set_feature_level(int32_t level) {
  MutexLock lock(mutex_);
  feature_level_ = level;
}

void FakeCluster::keep_no_owners() {
  MutexLock lock(mutex_);
  keeps_owners_ = false;
}

void FakeCluster::set_lagging(bool lags) {
  MutexLock lock(mutex_);
  lags_ = lags;
}

void FakeCluster::set_trash(std::map<std::string, DeletedTopic> trash) {
  MutexLock lock(mutex_);
  trash_ = std::move(trash);
}

void FakeCluster::write_to(const std::string& topic) {
  MutexLock lock(mutex_);
  written_.insert(topic);
}

void FakeCluster::remove_topic(const std::string& name) {
  MutexLock lock(mutex_);
  topics_.erase(name);
}

std::optional<TopicDescription> FakeCluster::topic(const std::string& name) const {
  MutexLock lock(mutex_);
  const auto found = topics_.find(name);
  if (found == topics_.end()) return std::nullopt;
  return found->second.description;
}

Config FakeCluster::broker_config(const std::string& broker) const {
  MutexLock lock(mutex_);
  const auto found = broker_configs_.find(broker);
  return found == broker_configs_.end() ? Config() : found->second;
}

Config FakeCluster::config(const std::string& name) const {
  MutexLock lock(mutex_);
  const auto found = topics_.find(name);
  return found == topics_.end() ? Config() : found->second.config;
}

std::vector<std::string> FakeCluster::changes() const {
  MutexLock lock(mutex_);
  return changes_;
}

// If FakeClusterAdmin shares the changed state, it calls the hook itself.
Status FakeCluster::begin(const std::string& call, bool is_shared) {
  if (!reachable_) return Error{Errc::connection_refused, "127.0.0.1:9092"};
  if (hook_ && !is_shared && !call.starts_with("describe")) {
    if (std::optional<Error> error = hook_(/*is_done=*/false)) return std::move(*error);
  }
  const auto fault = faults_.find(call);
  if (fault == faults_.end() || fault->second.after_effect) return ok();
  Error error = std::move(fault->second.error);
  faults_.erase(fault);
  return error;
}

Status FakeCluster::end(const std::string& call) {
  if (hook_) {
    if (std::optional<Error> error = hook_(/*is_done=*/true)) return std::move(*error);
  }
  const auto fault = faults_.find(call);
  if (fault == faults_.end() || !fault->second.after_effect) return ok();
  Error error = std::move(fault->second.error);
  faults_.erase(fault);
  return error;
}

Status FakeCluster::create(const NewTopic& topic) {
  if (topics_.contains(topic.name)) return Error{Errc::topic_already_exists, "topic " + topic.name};
  if (topic.partitions < 1) return Error{Errc::invalid_partitions, std::to_string(topic.partitions)};
  const int32_t replicas = topic.replicas == -1 ? std::min(brokers_, 3) : topic.replicas;
  if (replicas < 1 || replicas > brokers_) {
    return Error{Errc::invalid_replication_factor, std::to_string(topic.replicas) + " of " + std::to_string(brokers_)};
  }
  Topic made{.description = {.name = topic.name, .id = Uuid::from_random(0, next_id_++)}, .config = topic.config};
  set_partitions(made.description, topic.partitions, replicas);
  topics_.emplace(topic.name, std::move(made));
  return ok();
}

void FakeCluster::set_partitions(TopicDescription& topic, int32_t count, int32_t replicas) {
  for (int32_t i = topic.partition_count(); i < count; ++i) {
    PartitionDescription partition{.index = PartitionIndex(i), .leader = BrokerId(i % brokers_)};
    for (int32_t r = 0; r < replicas; ++r) partition.replicas.push_back(BrokerId((i + r) % brokers_));
    partition.in_sync = partition.replicas;
    topic.partitions.push_back(std::move(partition));
  }
  if (operated_ != nullptr) operated_->put_topic(topic.name, count, replicas, replicas < 3 ? 1 : 2);
}

Result<Config*> FakeCluster::config_of(const ConfigResource& resource) {
  if (resource.type == ConfigResource::Type::broker) return &broker_configs_[resource.name];
  if (resource.type == ConfigResource::Type::group) return &group_configs_[resource.name];
  const auto found = topics_.find(resource.name);
  if (found == topics_.end()) return Error{Errc::unknown_topic_or_partition, resource.to_string()};
  return &found->second.config;
}

}  // namespace millrace::admin
