#include "operator/desired/authorities.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/base/numbers.h"
#include "broker/tls/pem.h"
#include "operator/desired/recent_results.h"

namespace millrace::desired {
namespace {

constexpr Timestamp kSkewMs = 3'600'000;  // certificates begin earlier, because clocks differ
constexpr size_t kHostsMax = 500;         // up to which a certificate keeps the hosts of its predecessor

// Tenants can write some of these Secrets, and an encrypted key or PKCS #12 chooses how long its decryption takes.
Result<tls::KeyPair> read_pair(const std::string& keystore) {
  TRY_ASSIGN(const std::vector<tls::PemBlock> blocks, tls::pem_blocks(keystore));
  const auto is_encrypted = [](const tls::PemBlock& block) { return block.label.starts_with("ENCRYPTED"); };
  if (blocks.empty() || std::ranges::any_of(blocks, is_encrypted))
    return Error{Errc::invalid_config, "the key and its certificate must be PEM text that is not encrypted"};
  return tls::read_keystore(keystore);
}
std::vector<tls::CertificateFacts> read_facts(const std::string& chain) { return tls::facts_of(chain); }
// `both` is a chain, a null character, and the trusted certificates.
bool read_trust(const std::string& both) {
  const size_t end = both.find('\0');
  return tls::check_issuer(both.substr(0, end), both.substr(end + 1)).has_value();
}
bool is_issued_by(const Authority& authority, const std::string& chain) {
  return recently_read<read_trust>(chain + '\0' + authority.current.chain);
}

Signer signer_in(const SecretData& data, const std::string& name) {
  return {.key = data.get(name + ".key"),
          .chain = data.get(name + ".crt"),
          .issuers = data.get(name + ".issuers"),
          .root = data.get(name + ".root"),
          .source = data.get(name + ".source"),
          .renewed_for = data.get(name + ".renewed-for")};
}

void put(const Signer& signer, const std::string& name, SecretData& data) {
  data[name + ".key"] = signer.key;
  data[name + ".crt"] = signer.chain;
  data[name + ".issuers"] = signer.issuers;
  data[name + ".root"] = signer.root;
  data[name + ".source"] = signer.source;
  data[name + ".renewed-for"] = signer.renewed_for;
}

Authority authority_in(const SecretData& data, const std::string& name) {
  // Earlier operators renew both authorities together, and store one state without a prefix.
  const std::string prefix = data.contains(name + ".stage-ms") ? name + "." : "";
  Authority read{.current = signer_in(data, name),
                 .next = signer_in(data, name + "-next"),
                 .former = signer_in(data, name + "-former"),
                 .request_key = data.get(name + "-request.key"),
                 .stage_ms = leading_number<int64_t>(data.get(prefix + "stage-ms")).value_or(0),
                 .is_followed = data.get(prefix + "followed") == "true"};
  if (prefix.empty()) (read.next.exists() ? read.next : read.current).renewed_for = data.get("renewed-for");
  return read;
}

void put(const Authority& authority, const std::string& name, SecretData& data) {
  put(authority.current, name, data);
  put(authority.next, name + "-next", data);
  put(authority.former, name + "-former", data);
  data[name + "-request.key"] = authority.request_key;
  data[name + ".stage-ms"] = std::to_string(authority.stage_ms);
  if (authority.is_followed) data[name + ".followed"] = "true";
}

}  // namespace

Result<tls::KeyPair> pair_in(const std::string& keystore) { return recently_read<read_pair>(keystore); }

Signer Signer::from(const tls::KeyPair& pair) {
  const std::vector<tls::CertificateFacts> all = tls::facts_of(pair.chain);
  Signer signer{.key = pair.key, .chain = all.at(0).pem};
  for (size_t i = 1; i < all.size(); ++i) (i + 1 < all.size() ? signer.issuers : signer.root) += all[i].pem;
  return signer;
}

bool Signer::can_sign() const { return !key.empty() && pair_in(key + chain).has_value(); }

Timestamp Signer::begins_ms() const {
  Timestamp last = 0;
  for (const auto& one : recently_read<read_facts>(whole_chain())) last = std::max(last, one.begins_ms);
  return last;
}

Timestamp Signer::expires_ms() const {
  const std::vector<tls::CertificateFacts> all = recently_read<read_facts>(whole_chain());
  return all.empty() ? 0 : std::ranges::min(all, {}, &tls::CertificateFacts::expires_ms).expires_ms;
}

std::string Authority::roots() const {
  std::string all;
  for (const Signer* const one : {&current, &next, &former}) {
    if (all.find(one->top()) == std::string::npos) all += one->top();
  }
  return all;
}

Authorities Authorities::from(const SecretData& data) {
  return {.of_brokers = authority_in(data, kOfBrokers),
          .of_clients = authority_in(data, kOfClients),
          .replace_lost_ones = data.get("replace-lost-ones") == "true",
          .precede_restore = data.get("precede-restore") == "true"};
}

SecretData Authorities::data() const {
  // After a downgrade, an earlier operator reads these three keys.
  SecretData all{{"renewed-for", (of_clients.next.exists() ? of_clients.next : of_clients.current).renewed_for},
                 {"stage-ms", std::to_string(of_clients.stage_ms)}};
  if (of_clients.is_followed) all["followed"] = "true";
  if (replace_lost_ones) all["replace-lost-ones"] = "true";
  if (precede_restore) all["precede-restore"] = "true";
  put(of_brokers, kOfBrokers, all);
  put(of_clients, kOfClients, all);
  return all;
}

tls::Application application_for(std::string name, int32_t days, Timestamp now_ms) {
  return {.name = std::move(name),
          .organization = kOrganization,
          .begins_ms = now_ms - kSkewMs,
          .expires_ms = now_ms + days * kMsPerDay};
}

bool is_in_last_part(const std::string& keystore, int parts, Timestamp now_ms) {
  const std::vector<tls::CertificateFacts> facts = recently_read<read_facts>(pair_in(keystore).value_or({}).chain);
  return facts.empty() || (facts[0].expires_ms - now_ms) * parts < facts[0].expires_ms - facts[0].begins_ms;
}

bool is_current(const std::string& keystore, const Authority& authority, Timestamp now_ms) {
  return !is_in_last_part(keystore, 3, now_ms) && is_issued_by(authority, pair_in(keystore)->chain);
}

Result<std::string> certified(const std::string& present, Holder holder, const Authority& authority, int32_t days,
                              Timestamp now_ms) {
  const Signer& signer = authority.current;
  if (!signer.can_sign()) return present;
  // Clients refuse the whole certificate for one forbidden name.
  const auto permitted = [&](const std::set<std::string>& hosts) {
    return holder.serves_clients && !signer.source.empty() ? tls::permitted_hosts(signer.whole_chain(), hosts) : hosts;
  };
  holder.hosts = permitted(holder.hosts);
  const std::string issuers = holder.serves_clients && !signer.root.empty() ? signer.chain + signer.issuers : "";
  if (const Result<tls::KeyPair> keys = pair_in(present)) {
    const tls::CertificateFacts facts = recently_read<read_facts>(keys->chain).at(0);
    const std::set<std::string> hosts(facts.hosts.begin(), facts.hosts.end());
    const bool is_due = is_in_last_part(present, 3, now_ms);
    if (!is_due && facts.subject.find("CN=" + holder.name) != std::string::npos &&
        std::includes(hosts.begin(), hosts.end(), holder.hosts.begin(), holder.hosts.end()) &&
        keys->chain == facts.pem + issuers && is_issued_by(authority, keys->chain)) {
      return present;
    }
    // A pod may return to its earlier node.
    if (!is_due && !holder.hosts.empty() && hosts.size() < kHostsMax) holder.hosts.merge(permitted(hosts));
  }
  tls::Application wanted = application_for(holder.name, days, now_ms);
  wanted.hosts.assign(holder.hosts.begin(), holder.hosts.end());
  const tls::KeyPair issuer{signer.key, signer.chain};
  TRY_ASSIGN(const tls::KeyPair made, tls::issue(wanted, &issuer));
  return made.key + made.chain + issuers;
}

}  // namespace millrace::desired
