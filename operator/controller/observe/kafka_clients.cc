#include "operator/controller/observe/kafka_clients.h"

#include <utility>

#include "broker/rpc/wire/credentials.h"

namespace millrace::controller {

template <class Client>
Result<Lent<Client>> ClientPool<Client>::lend(const kube::ObjectKey& cluster, const std::string& addresses,
                                              const Connect& connect) {
  std::unique_ptr<Client> client;
  std::vector<std::unique_ptr<Client>> outdated;  // closed without the lock
  {
    const MutexLock lock(mutex_);
    if (!kept_.contains(cluster) && kept_.size() >= KafkaClients::kClustersMax) kept_.erase(kept_.begin());
    Kept& kept = kept_[cluster];
    if (kept.addresses != addresses) {
      outdated = std::exchange(kept.idle, {});
      kept.addresses = addresses;
    }
    if (!kept.idle.empty()) {
      client = std::move(kept.idle.back());
      kept.idle.pop_back();
    }
  }
  if (client == nullptr) {
    TRY_ASSIGN(client, connect());
  }
  return Lent<Client>(client.release(), [this, cluster, addresses](Client* returned) {
    take_back(cluster, addresses, std::unique_ptr<Client>(returned));
  });
}

template <class Client>
void ClientPool<Client>::take_back(const kube::ObjectKey& cluster, const std::string& addresses,
                                   std::unique_ptr<Client> client) {
  const MutexLock lock(mutex_);
  const auto kept = kept_.find(cluster);
  if (kept == kept_.end() || kept->second.addresses != addresses) return;
  if (kept->second.idle.size() < KafkaClients::kIdleMax) kept->second.idle.push_back(std::move(client));
}

template <class Client>
void ClientPool<Client>::forget(const kube::ObjectKey& cluster) {
  typename decltype(kept_)::node_type gone;  // closed without the lock
  const MutexLock lock(mutex_);
  gone = kept_.extract(cluster);
}

Result<LentKafka> KafkaClients::of(const kube::ObjectKey& cluster, const std::string& bootstrap) {
  if (!bootstrap.starts_with(kWithTls)) {
    return kafka_clients_.lend(cluster, bootstrap, [&] { return kafka_.connect(bootstrap); });
  }
  TRY_ASSIGN(const std::shared_ptr<const tls::Material> keys, keys_of(cluster));
  return kafka_clients_.lend(cluster, bootstrap + rpc::digest_of(*keys),
                             [&] { return kafka_.connect(bootstrap.substr(kWithTls.size()), keys.get()); });
}

Result<LentBrokers> KafkaClients::brokers_of(const kube::ObjectKey& cluster, admin::ClusterAdminOptions options,
                                             bool has_tls) {
  std::string addresses = options.cluster_id;
  if (has_tls) {
    TRY_ASSIGN(options.keys, keys_of(cluster));
    addresses += rpc::digest_of(*options.keys);
  }
  for (const io::Endpoint& broker : options.brokers) addresses += " " + broker.to_string();
  return broker_clients_.lend(cluster, addresses, [&] { return brokers_.connect(options); });
}

void KafkaClients::forget(const kube::ObjectKey& cluster) {
  kafka_clients_.forget(cluster);
  broker_clients_.forget(cluster);
  const MutexLock lock(mutex_);
  keys_.erase(cluster);
}

void KafkaClients::set_keys(const kube::ObjectKey& cluster, tls::Material keys) {
  const MutexLock lock(mutex_);
  keys_[cluster] = std::make_shared<const tls::Material>(std::move(keys));
}

Result<std::shared_ptr<const tls::Material>> KafkaClients::keys_of(const kube::ObjectKey& cluster) {
  {
    const MutexLock lock(mutex_);
    if (const auto known = keys_.find(cluster); known != keys_.end()) return known->second;
  }
  Result<tls::Material> read = read_keys_ ? read_keys_(cluster) : Error{Errc::not_found, ""};
  if (!read)
    return Error{Errc::connection_refused, "the operator has no keys for the cluster: " + read.error().context};
  const MutexLock lock(mutex_);
  return keys_.emplace(cluster, std::make_shared<const tls::Material>(*std::move(read))).first->second;
}

}  // namespace millrace::controller
