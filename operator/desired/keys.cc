#include "operator/desired/keys.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <strings.h>

#include "broker/tls/context.h"
#include "operator/desired/console.h"
#include "operator/desired/names.h"
#include "operator/desired/recent_results.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"

namespace millrace::desired {
namespace {

Result<std::string> read_trusted(const std::string& truststore) { return tls::read_truststore(truststore); }

// An address of IPv6 has many spellings, and a certificate keeps none of them.
std::string in_usual_form(const std::string& host) {
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (inet_pton(AF_INET6, host.c_str(), &address) != 1) return host;
  return inet_ntop(AF_INET6, &address, text.data(), text.size());
}

Holder server_of(const api::KafkaCluster& cluster, const KeyFacts& facts) {
  Holder holder{.name = "server", .hosts = internal_hosts(cluster), .serves_clients = true};
  for (const auto& [listener, hosts] : facts.external_hosts) {
    for (const std::string& host : hosts) holder.hosts.insert(in_usual_form(host));
  }
  for (const api::ListenerSpec& listener : cluster.listeners) {
    holder.hosts.insert(listener.certificate.dns_names.begin(), listener.certificate.dns_names.end());
  }
  if (cluster.schema_registry) {
    const std::string service = registry_service_name(cluster.name), host = registry_host(cluster);
    holder.hosts.insert({service, service + "." + cluster.name_space, host, host + ".cluster.local"});
  }
  return holder;
}

Status take_certificate(const api::ListenerSpec& listener, const SecretData& given, Timestamp now_ms,
                        SecretData& keys) {
  TRY_ASSIGN(const tls::KeyPair pair,
             server_pair_in(given, listener.certificate.key_file, listener.certificate.certificate_file, now_ms));
  keys[keystore_of(listener)] = pair.key + pair.chain;
  keys[issuer_of(listener)] = tls::read_truststore(given.get("ca.crt")).value_or("");
  return ok();
}

// Certificates name the brokers' pods only in this way.
std::string pods_wildcard(const api::KafkaCluster& cluster) {
  return "*." + headless_service_name(cluster.name) + "." + cluster.name_space + ".svc";
}

// RFC 6125: a wildcard stands for the whole first label.
bool names_host(const std::string& name, const std::string& host) {
  const size_t skipped = name.starts_with("*.") ? std::min(host.find('.'), host.size()) : 0;
  return ::strcasecmp(name.c_str() + (skipped == 0 ? 0 : 1), host.c_str() + skipped) == 0;
}

// The hosts that the listener tells clients.
std::set<std::string> told_hosts(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                 const KeyFacts& facts) {
  std::set<std::string> told;
  if (const auto external = facts.external_hosts.find(listener.name); external != facts.external_hosts.end()) {
    told = external->second;
  }
  for (int32_t id = 0; listener.type == "internal" && id < cluster.replicas; ++id) told.insert(pod_host(cluster, id));
  return told;
}

// A host that the certificate does not name; "" if there is none.
std::string unnamed_host(const std::set<std::string>& told, const std::string& keystore) {
  const std::vector<std::string> names = tls::facts_of(tls::read_keystore(keystore).value_or({}).chain).at(0).hosts;
  for (const std::string& host : told) {
    const auto is_it = [&](const std::string& name) { return names_host(name, in_usual_form(host)); };
    if (std::none_of(names.begin(), names.end(), is_it)) return host;
  }
  return {};
}

std::string cannot_use(const api::ListenerSpec& listener, const std::string& secret, const Error& error) {
  return "listener " + listener.name + " cannot use Secret " + secret + ": " + error.context;
}

void add_provider(const api::ListenerSpec& listener, const KeyFacts& facts, SecretData& keys,
                  std::vector<std::string>& problems) {
  const api::ListenerAuthentication* const login = api::find_type(listener.authentication, api::kByOauth);
  if (login == nullptr || !login->ca_secret_ref) return;
  const std::string& secret = login->ca_secret_ref->name;
  Result<std::string> trusted = tls::read_truststore(facts.given.at(secret).get("ca.crt"));
  if (!trusted) problems.push_back(cannot_use(listener, secret, trusted.error()));
  // Brokers need a file to start. No provider has a certificate from the brokers' own authority.
  const std::string last = facts.present.get(provider_ca_of(listener));
  keys[provider_ca_of(listener)] = std::move(trusted).value_or(last.empty() ? keys[kBrokerTruststore] : last);
}

std::string client_roots_in(const SecretData& keys) {
  return keys.get(keys.get(kClientRoots).empty() ? kClientTruststore : kClientRoots);
}

// The hosts under which people open a console that has its certificate from the operator.
std::set<std::string> needed_console_hosts(const api::KafkaCluster& cluster) {
  if (!cluster.console || cluster.console->certificate) return {};
  std::set<std::string> hosts(cluster.console->hosts.begin(), cluster.console->hosts.end());
  hosts.insert(console_host(cluster));
  return hosts;
}

void report_forbidden_hosts(const Signer& signer, const std::set<std::string>& hosts,
                            std::vector<std::string>& problems) {
  const std::set<std::string> permitted = tls::permitted_hosts(signer.whole_chain(), hosts);
  const auto forbidden = std::ranges::find_if(hosts, [&](const auto& host) { return !permitted.contains(host); });
  if (forbidden == hosts.end()) return;
  problems.push_back("the name constraints of the CA from " + signer.source + " do not permit " + *forbidden +
                     ". Clients that connect to this host and check host names will fail");
}

void add_listener(const api::KafkaCluster& cluster, const api::ListenerSpec& listener, const KeyFacts& facts,
                  SecretData& keys, std::vector<std::string>& problems) {
  keys[keystore_of(listener)] = keys[kServerKeystore];
  keys[truststore_of(listener)] = keys[kClientTruststore];
  keys[issuer_of(listener)] = client_roots_in(keys);
  if (const auto& secret = listener.certificate.secret_ref) {
    const Status taken = take_certificate(listener, facts.given.at(secret->name), facts.now_ms, keys);
    if (!taken) problems.push_back(cannot_use(listener, secret->name, taken.error()));
    const std::string host =
        taken ? unnamed_host(told_hosts(cluster, listener, facts), keys[keystore_of(listener)]) : "";
    if (!host.empty()) {
      problems.push_back("the certificate in Secret " + secret->name + " does not name " + host + ", which listener " +
                         listener.name + " tells clients. Clients that check host names cannot connect");
    }
    const bool serves_registry = taken && &listener == registry_listener(cluster);
    if (serves_registry && !unnamed_host({registry_host(cluster)}, keys[keystore_of(listener)]).empty()) {
      problems.push_back(
          "the certificate in Secret " + secret->name + " does not name " + registry_host(cluster) +
          ", the schema registry. Add that name, or set spec.schemaRegistry.listener to another listener");
    }
    // If the last file was the operator's own, the new one of the operator replaces it.
    const std::string last = facts.present.get(keystore_of(listener));
    if (!taken && !last.empty() && last != facts.present.get(kServerKeystore)) {
      keys[keystore_of(listener)] = last;
      keys[issuer_of(listener)] = facts.present.get(issuer_of(listener));
    }
  }
  const api::ListenerAuthentication* const login = api::find_type(listener.authentication, api::kByCertificate);
  if (login == nullptr || !login->ca_secret_ref) return;
  const SecretData& given = facts.given.at(login->ca_secret_ref->name);
  Result<std::string> trusted = tls::read_truststore(given.get("ca.crt") + "\n" + given.get("ca.crl"));
  if (!trusted) problems.push_back(cannot_use(listener, login->ca_secret_ref->name, trusted.error()));
  const std::string copy = truststore_of(listener) + ".given";
  keys[copy] = std::move(trusted).value_or(facts.present.get(copy));
  keys[truststore_of(listener)] += keys[copy];
}

}  // namespace

std::set<std::string> internal_hosts(const api::KafkaCluster& cluster) {
  const std::string in = "." + cluster.name_space, bootstrap = bootstrap_service_name(cluster.name);
  const std::string pods = pods_wildcard(cluster);
  return {pods,           pods + ".cluster.local", bootstrap,
          bootstrap + in, bootstrap + in + ".svc", bootstrap + in + ".svc.cluster.local"};
}

std::set<std::string> needed_hosts(const api::KafkaCluster& cluster, const KeyFacts& facts) {
  std::set<std::string> hosts;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (!listener.tls || listener.certificate.secret_ref || listener.name == kOperatorListener) continue;
    for (const std::string& host : told_hosts(cluster, listener, facts)) hosts.insert(in_usual_form(host));
    hosts.insert(listener.certificate.dns_names.begin(), listener.certificate.dns_names.end());
    if (listener.type == "internal") hosts.insert({bootstrap_host(cluster), pods_wildcard(cluster)});
    if (&listener == registry_listener(cluster)) hosts.insert(registry_host(cluster));
  }
  return hosts;
}

Result<tls::KeyPair> pair_in(const SecretData& secret, const std::string& key, const std::string& chain) {
  if (!secret.contains(chain)) return Error{Errc::not_found, "it does not exist, or lacks the key " + chain};
  return tls::read_keystore(secret.get(key) + "\n" + secret.get(chain));
}

Result<tls::KeyPair> server_pair_in(const SecretData& secret, const std::string& key, const std::string& chain,
                                    Timestamp now_ms) {
  tls::Material material;
  TRY_ASSIGN(material.own, pair_in(secret, key, chain));
  TRY(tls::check_dates(material.own.chain, now_ms));
  TRY(tls::Context::for_server(material, {}));  // as brokers do; it refuses weak keys and signatures
  return material.own;
}

std::set<std::string> given_secrets(const api::KafkaCluster& cluster) {
  std::set<std::string> names;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.certificate.secret_ref) names.insert(listener.certificate.secret_ref->name);
    for (const api::ListenerAuthentication& login : listener.authentication) {
      if (login.ca_secret_ref) names.insert(login.ca_secret_ref->name);
    }
  }
  return names;
}

Result<SecretData> broker_keys(const api::KafkaCluster& cluster, const Authorities& authorities, const KeyFacts& facts,
                               std::vector<std::string>& problems) {
  SecretData keys = facts.is_rolling ? facts.present : SecretData();
  const int32_t days = cluster.certificates.days;
  const Authority& clients = authorities.of_clients;
  keys[kBrokerTruststore] = authorities.of_brokers.trusted();
  keys[kClientTruststore] = clients.trusted();
  keys[kClientRoots] = clients.roots() == clients.trusted() ? "" : clients.roots();
  // Brokers report only the digest of their own files. A new certificate shows that they have the others, too.
  const bool marks_stage =
      keys[kClientTruststore] != facts.present.get(kClientTruststore) && authorities.of_brokers.current.can_sign();
  TRY_ASSIGN(keys[kBrokerKeystore],
             certified(marks_stage ? "" : facts.present.get(kBrokerKeystore), {"broker", internal_hosts(cluster)},
                       authorities.of_brokers, days, facts.now_ms));
  TRY_ASSIGN(keys[kServerKeystore],
             certified(facts.present.get(kServerKeystore), server_of(cluster, facts), clients, days, facts.now_ms));
  if (!clients.current.source.empty()) {
    report_forbidden_hosts(clients.current, needed_hosts(cluster, facts), problems);
    report_forbidden_hosts(clients.current, needed_console_hosts(cluster), problems);
  }
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.tls) add_listener(cluster, listener, facts, keys, problems);
    add_provider(listener, facts, keys, problems);
  }
  std::erase_if(keys, [](const auto& file) { return file.second.empty(); });
  return keys;
}

Authorities authorities_of(const SecretData& own, const SecretData& of_brokers) {
  Authorities authorities = Authorities::from(own);
  if (Signer& signer = authorities.of_brokers.current; !signer.exists())
    signer.chain = of_brokers.get(kBrokerTruststore);
  if (Signer& signer = authorities.of_clients.current; !signer.exists()) {
    signer.chain = of_brokers.get(kClientTruststore);
    signer.root = of_brokers.get(kClientRoots);
  }
  return authorities;
}

Result<tls::Material> material_of(const SecretData& of_brokers) {
  tls::Material material;
  TRY_ASSIGN(material.own, pair_in(of_brokers.get(kBrokerKeystore)));
  TRY_ASSIGN(material.trusted, recently_read<read_trusted>(of_brokers.get(kBrokerTruststore)));
  return material;
}

}  // namespace millrace::desired
