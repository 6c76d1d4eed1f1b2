#include "broker/security/scram.h"

#include <algorithm>
#include <optional>

#include "broker/base/strings.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::security {
namespace {

using metadata::ScramCredential;
using metadata::ScramKeys;
using metadata::ScramMechanism;

constexpr size_t kUsualSaltBytes = 24;
constexpr size_t kUsersSearchedMax = 64;  // for a credential that a decoy can imitate

tls::Hash hash_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::sha256 ? tls::Hash::sha256 : tls::Hash::sha512;
}

// A user's stored credentials replace the initial ones.
const metadata::User* find_scram_user(const metadata::Users* stored, const InitialUsers* initial,
                                      const std::string& name) {
  const metadata::User* const user = stored != nullptr ? stored->by_name.find(name) : nullptr;
  if (user != nullptr || initial == nullptr) return user;
  const auto found = initial->find(name);
  return found == initial->end() ? nullptr : &found->second;
}

class ScramExchange final : public Exchange {
 public:
  explicit ScramExchange(ScramOptions options) : options_(std::move(options)), hash_(hash_of(options_.mechanism)) {}

  Step step(std::string_view token, bool) override { return signed_.empty() ? first(token) : last(token); }

 private:
  // n,[a=NAME],n=NAME,r=NONCE[,EXTENSION…]
  Step first(std::string_view token) {
    const std::vector<std::string_view> parts = split(token, ',');
    const bool has_form = parts.size() >= 4 && (parts[0] == "n" || parts[0] == "y") && parts[2].starts_with("n=") &&
                          parts[3].starts_with("r=") && parts[3].size() > 2;
    const std::optional<std::string> name = has_form ? sasl_name(parts[2].substr(2)) : std::nullopt;
    if (!name) return Step::failure("the first message of SCRAM is malformed");
    claimed_ = *name;
    if (!parts[1].empty() && parts[1] != "a=" + std::string(parts[2].substr(2))) {
      return Step::failure("the client asks to act as another user", claimed_);
    }
    const bool is_token = std::find(parts.begin() + 4, parts.end(), "tokenauth=true") != parts.end();
    credential_ = decoy(is_token);  // also for known users, so that both take the same time
    is_token ? find_token() : find_user();
    header_ = token.substr(0, parts[0].size() + parts[1].size() + 2);
    nonce_ = std::string(parts[3]) + options_.nonce;
    const std::string answer =
        nonce_ + ",s=" + tls::to_base64(credential_.salt) + ",i=" + std::to_string(credential_.iterations);
    signed_ = std::string(token.substr(header_.size())) + "," + answer + ",";
    return {.kind = Step::Kind::more, .token = answer};
  }

  void find_user() {
    const metadata::User* const user = find_scram_user(options_.users.get(), options_.initial, claimed_);
    if (user == nullptr || !user->scram.contains(options_.mechanism)) {
      missing_ = user == nullptr ? "unknown user" : "the user has no credential for this mechanism";
      return;
    }
    credential_ = user->scram.at(options_.mechanism);
    principal_ = {.user = claimed_,
                  .has_logged_in = true,
                  .is_stored = user == find_scram_user(options_.users.get(), nullptr, claimed_),
                  .tenant = std::string(metadata::namespace_of_owner(user->owner))};
  }

  void find_token() {
    const metadata::DelegationToken* const token = options_.users ? options_.users->tokens.find(claimed_) : nullptr;
    const std::string digest = token_digest(token_hmac(options_.token_secret, claimed_));
    if (token == nullptr || options_.token_secret.empty() || token->hmac_digest != digest ||
        !token->scram.contains(options_.mechanism)) {
      missing_ = "unknown delegation token";
      return;
    }
    credential_ = token->scram.at(options_.mechanism);
    if (token->expires_ms <= options_.now_ms) missing_ = "the delegation token has expired";
    principal_ = {.user = token->owner,
                  .has_logged_in = true,
                  .by_token = true,
                  .tenant = metadata::tenant_of(options_.users.get(), token->owner)};
    ends_ms_ = token->expires_ms;
  }

  // Clients choose the salts, each with its own length and alphabet. A name has another decoy as a token: two equal
  // salts would tell that the user does not exist.
  ScramCredential decoy(bool is_token) const {
    ScramCredential model{
        .salt = std::string(kUsualSaltBytes, '\0'), .iterations = metadata::kIterationsMin, .keys = {}};
    std::string secret;
    if (options_.users) {
      secret = options_.users->secret;
      size_t searched = 0;
      for (const auto& [name, user] : options_.users->by_name) {
        const auto found = user.scram.find(options_.mechanism);
        if (found != user.scram.end()) model = found->second;
        if (found != user.scram.end() || ++searched == kUsersSearchedMax) break;
      }
    }
    constexpr std::string_view kJavaDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
    std::string salt;
    while (salt.size() < model.salt.size())
      salt += tls::hmac(hash_, secret, (is_token ? 't' : 'u') + claimed_ + '\0' + salt);
    salt.resize(model.salt.size());
    if (model.salt.find_first_not_of(kJavaDigits) == std::string::npos) {
      for (char& each : salt) each = kJavaDigits[static_cast<unsigned char>(each) % kJavaDigits.size()];
    }
    const std::string nothing(tls::size_of(hash_), '\0');
    return {.salt = std::move(salt), .iterations = model.iterations, .keys = {nothing, nothing}};
  }

  bool proves(const ScramKeys& keys, std::string proof) const {
    const std::string signature = tls::hmac(hash_, keys.stored, signed_);
    for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
    return tls::is_same_secret(tls::digest(hash_, proof), keys.stored);
  }

  // c=HEADER,r=NONCE[,EXTENSION…],p=PROOF
  Step last(std::string_view token) {
    const std::vector<std::string_view> parts = split(token, ',');
    const bool has_form = parts.size() >= 3 && parts[0] == "c=" + tls::to_base64(header_) && has_nonce(parts[1]) &&
                          parts.back().starts_with("p=");
    const std::optional<std::string> proof = has_form ? tls::from_base64(parts.back().substr(2)) : std::nullopt;
    if (!proof || proof->size() != tls::size_of(hash_)) {
      return Step::failure("the last message of SCRAM is malformed", claimed_);
    }
    signed_ += token.substr(0, token.size() - parts.back().size() - 1);
    const bool is_current = proves(credential_.keys, *proof);
    const bool is_former = proves(credential_.former_keys, *proof) && options_.now_ms < credential_.former_until_ms;
    if (!missing_.empty()) return Step::failure(missing_, claimed_);
    if (!is_current && !is_former) return Step::failure("wrong password", claimed_);
    const ScramKeys& keys = is_current ? credential_.keys : credential_.former_keys;
    return {.kind = Step::Kind::done,
            .token = "v=" + tls::to_base64(tls::hmac(hash_, keys.server, signed_)),
            .principal = principal_,
            .ends_ms = ends_ms_,
            .validity = principal_.by_token ? validity_of_token() : validity_of(keys)};
  }

  Validity validity_of_token() const {
    return [id = claimed_](const Credentials& now) {
      const metadata::DelegationToken* const token = now.users ? now.users->tokens.find(id) : nullptr;
      return token == nullptr ? kNoTimestamp : token->expires_ms;
    };
  }

  Validity validity_of(const ScramKeys& keys) const {
    return [name = claimed_, mechanism = options_.mechanism, initial = options_.initial, keys](const Credentials& now) {
      const metadata::User* const user = find_scram_user(now.users.get(), initial, name);
      if (user == nullptr || !user->scram.contains(mechanism)) return kNoTimestamp;
      const ScramCredential& credential = user->scram.at(mechanism);
      if (credential.keys == keys) return kForGood;
      return credential.former_keys == keys ? credential.former_until_ms : kNoTimestamp;
    };
  }

  // librdkafka before 2.6.1 puts its own nonce in front once more.
  bool has_nonce(std::string_view part) const {
    return part.starts_with("r=") && part.ends_with(std::string_view(nonce_).substr(2));
  }

  const ScramOptions options_;
  const tls::Hash hash_;
  std::string claimed_, header_, nonce_;
  std::string signed_;  // the messages so far
  ScramCredential credential_;
  std::string missing_;  // why no proof can be right
  Principal principal_;
  Timestamp ends_ms_ = kNoTimestamp;
};

}  // namespace

std::unique_ptr<Exchange> scram_exchange(ScramOptions options) {
  return std::make_unique<ScramExchange>(std::move(options));
}

ScramCredential scram_credential(ScramMechanism mechanism, std::string salt, int32_t iterations,
                                 std::string_view salted_password) {
  const tls::Hash hash = hash_of(mechanism);
  return {.salt = std::move(salt),
          .iterations = iterations,
          .keys = {.stored = tls::digest(hash, tls::hmac(hash, salted_password, "Client Key")),
                   .server = tls::hmac(hash, salted_password, "Server Key")}};
}

std::string token_hmac(std::string_view secret, std::string_view token_id) {
  return tls::hmac(tls::Hash::sha512, secret, token_id);
}

std::string token_digest(std::string_view hmac) { return tls::digest(tls::Hash::sha256, hmac); }

void add_token_credentials(metadata::DelegationToken& token, std::string_view hmac) {
  token.hmac_digest = token_digest(hmac);
  token.scram = scram_credentials(tls::to_base64(hmac));
}

metadata::ScramCredentials scram_credentials(const std::string& password) {
  metadata::ScramCredentials credentials;
  for (const ScramMechanism mechanism : {ScramMechanism::sha256, ScramMechanism::sha512}) {
    const std::string salt = tls::secret_bytes(kUsualSaltBytes);
    credentials[mechanism] =
        scram_credential(mechanism, salt, metadata::kIterationsMin,
                         tls::salted_password(hash_of(mechanism), password, salt, metadata::kIterationsMin));
  }
  return credentials;
}

}  // namespace millrace::security
