#include "broker/security/oauth.h"

#include <algorithm>

#include <strings.h>

#include "broker/base/strings.h"

namespace millrace::security {
namespace {

constexpr std::string_view kInvalidToken = R"({"status":"invalid_token"})";

// The user as whom a token's subject logs in; null: none.
const std::string* user_of_token(const std::string& subject, bool known_users_only, const metadata::Users* users) {
  // The operator's own user has such a name. Some issuers let people choose theirs.
  if (!known_users_only) return subject == "millrace:operator" ? nullptr : &subject;
  return users != nullptr ? users->by_alias.find(std::string(metadata::kTokenAlias) + subject) : nullptr;
}

class OAuthExchange final : public Exchange {
 public:
  explicit OAuthExchange(OAuthOptions options) : options_(std::move(options)), begun_(options_.clock->now()) {}

  // n|y,[a=NAME], 1 auth=Bearer TOKEN 1 [KEY=VALUE 1 …] 1
  Step step(std::string_view message, bool may_wait) override {
    // The client has acknowledged the refusal.
    if (is_refused_) return {.kind = Step::Kind::failed, .token = std::string(kInvalidToken)};
    if (std::exchange(is_waiting_, false) && may_wait && !options_.keys->has_looked_since(begun_)) return wait();
    constexpr std::string_view kBearer = "auth=Bearer ";
    const std::vector<std::string_view> parts = split(message, '\x01');
    std::string_view token;
    for (const std::string_view part : parts) {
      if (part.size() > kBearer.size() && strncasecmp(part.data(), kBearer.data(), kBearer.size()) == 0) {
        token = part.substr(kBearer.size());
      }
    }
    token.remove_prefix(std::min(token.find_first_not_of(' '), token.size()));
    const std::string_view header = parts[0];
    if (token.empty() || header.size() < 3 || !(header.starts_with("n,") || header.starts_with("y,")) ||
        !header.ends_with(',')) {
      return Step::failure("the message of OAUTHBEARER is malformed");
    }
    // A client that reads its token from a file may send the file's last line end, too.
    token = token.substr(0, token.find_last_not_of(" \r\n") + 1);
    const auto issuer = options_.keys->current();
    const Timestamp now = options_.clock->wall_ms();
    const Result<Claims> claims = issuer ? verify_token(token, issuer->keys, issuer->rules, now)
                                         : Error{Errc::not_found, "the broker could not read the issuer's keys yet"};
    if (!claims) {
      if (claims.error().code != Errc::not_found || !may_wait || has_looked_) return refuse(claims.error().context, {});
      has_looked_ = options_.keys->has_looked_since(begun_);  // then the next step has the new keys
      return wait();
    }
    // Some clients do not escape the name.
    const std::string_view acts_as = header.substr(2, header.size() - 3);
    if (!acts_as.empty() && (!acts_as.starts_with("a=") ||
                             (acts_as.substr(2) != claims->user && sasl_name(acts_as.substr(2)) != claims->user))) {
      return refuse("the client asks to act as another user", claims->user);
    }
    const std::string* const user = user_of_token(claims->user, options_.known_users_only, options_.users.get());
    if (user == nullptr) return refuse("no KafkaUser has this subject", claims->user);
    // A token that only the allowed difference of clocks keeps valid has that much time left.
    const Timestamp ends_ms =
        claims->expires_ms > now ? claims->expires_ms : claims->expires_ms + issuer->rules.skew_ms;
    return {.kind = Step::Kind::done,
            .principal = {.user = *user,
                          .has_logged_in = true,
                          .is_stored = options_.known_users_only,
                          .groups = claims->groups,
                          .tenant = metadata::tenant_of(options_.users.get(), *user)},
            .ends_ms = ends_ms,
            .validity = validity_of(*claims, *user)};
  }

 private:
  Validity validity_of(const Claims& claims, const std::string& user) const {
    return [claims, user, known_users_only = options_.known_users_only](const Credentials& now) {
      const std::string* const still = user_of_token(claims.user, known_users_only, now.users.get());
      const bool has_key =
          now.issuer && std::any_of(now.issuer->keys.begin(), now.issuer->keys.end(),
                                    [&](const SigningKey& key) { return key.digest == claims.key_digest; });
      return has_key && still != nullptr && *still == user ? kForGood : kNoTimestamp;
    };
  }

  Step wait() {
    is_waiting_ = true;
    return {.kind = Step::Kind::waits};
  }

  Step refuse(std::string why, std::string user) {
    is_refused_ = true;
    Step refusal = Step::failure(std::move(why), std::move(user));
    refusal.kind = Step::Kind::more;
    refusal.token = kInvalidToken;
    return refusal;
  }

  const OAuthOptions options_;
  const TimePoint begun_;
  bool has_looked_ = false;
  bool is_waiting_ = false;  // the token is not parsed again before the keys are read
  bool is_refused_ = false;
};

}  // namespace

std::unique_ptr<Exchange> oauth_exchange(OAuthOptions options) {
  return std::make_unique<OAuthExchange>(std::move(options));
}

}  // namespace millrace::security
