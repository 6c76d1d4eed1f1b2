#include "broker/security/oauth.h"

#include <strings.h>

namespace millrace::security {
namespace {

constexpr std::string_view kInvalidToken = R"({"status":"invalid_token"})";

class OAuthExchange final : public Exchange {
 public:
  explicit OAuthExchange(OAuthOptions options) : options_(std::move(options)), begun_(options_.clock->now()) {}

  // n,[a=NAME], 1 auth=Bearer TOKEN 1 [KEY=VALUE 1 …] 1
  Step step(std::string_view message, bool may_wait) override {
    // The client has acknowledged the refusal.
    if (is_refused_) return {.kind = Step::Kind::failed, .token = std::string(kInvalidToken)};
    if (std::exchange(is_waiting_, false) && may_wait && !options_.keys->has_looked_since(begun_)) return wait();
    constexpr std::string_view kBearer = "auth=Bearer ";
    const std::vector<std::string_view> parts = split_at(message, '\x01');
    std::string_view token;
    for (const std::string_view part : parts) {
      if (part.size() > kBearer.size() && strncasecmp(part.data(), kBearer.data(), kBearer.size()) == 0) {
        token = part.substr(kBearer.size());
      }
    }
    if (token.empty() || !parts[0].starts_with("n,") || !parts[0].ends_with(',')) {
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
    if (parts[0] != "n,," && parts[0] != "n,a=" + claims->user + ",") {
      return refuse("the client asks to act as another user", claims->user);
    }
    const std::string* const user = user_of(claims->user);
    if (user == nullptr) return refuse("no KafkaUser has this subject", claims->user);
    // A token that only the allowed difference of clocks keeps valid has that much time left.
    const Timestamp ends_ms =
        claims->expires_ms > now ? claims->expires_ms : claims->expires_ms + issuer->rules.skew_ms;
    return {.kind = Step::Kind::done, .principal = {.user = *user, .has_logged_in = true}, .ends_ms = ends_ms};
  }

 private:
  const std::string* user_of(const std::string& subject) const {
    if (!options_.known_users_only) return &subject;
    return options_.users ? options_.users->by_alias.find(std::string(metadata::kTokenAlias) + subject) : nullptr;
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
