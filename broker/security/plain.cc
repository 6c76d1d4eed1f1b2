#include "broker/security/plain.h"

#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/tls/crypto.h"

namespace millrace::security {
namespace {

class PlainExchange final : public Exchange {
 public:
  explicit PlainExchange(std::shared_ptr<const Passwords> passwords) : passwords_(std::move(passwords)) {}

  Step step(std::string_view token, bool) override {
    const std::vector<std::string_view> parts = split(token, '\0');
    if (parts.size() != 3 || parts[1].empty() || parts[2].empty()) {
      return Step::failure("the message lacks the user or the password");
    }
    const std::string user(parts[1]);
    const auto known = passwords_->find(user);
    const bool exists = known != passwords_->end();
    // Digests have one size, so the comparison does not tell that of the password.
    const bool is_right = tls::is_same_secret(tls::digest(tls::Hash::sha256, parts[2]),
                                              tls::digest(tls::Hash::sha256, exists ? known->second : user));
    if (!exists || !is_right) return Step::failure(exists ? "wrong password" : "unknown user", user);
    if (!parts[0].empty() && parts[0] != user) return Step::failure("the client asks to act as another user", user);
    const auto validity = [user, password = known->second](const Credentials& now) {
      const auto found = now.passwords->find(user);
      return found != now.passwords->end() && found->second == password ? kForGood : kNoTimestamp;
    };
    return {.kind = Step::Kind::done, .principal = {.user = user, .has_logged_in = true}, .validity = validity};
  }

 private:
  const std::shared_ptr<const Passwords> passwords_;
};

constexpr std::string_view kPasswordFileBlanks = " \t";

}  // namespace

std::unique_ptr<Exchange> plain_exchange(std::shared_ptr<const Passwords> passwords) {
  return std::make_unique<PlainExchange>(std::move(passwords));
}

Result<Passwords> parse_passwords(std::string_view text) {
  const std::string lines = normalize_text(text);
  if (lines.find('\0') != std::string::npos) return Error{Errc::invalid_config, "the file is not UTF-8 text"};
  Passwords passwords;
  size_t number = 0;
  for (const std::string_view written : split(lines, '\n')) {
    ++number;
    const std::string_view line = trim(written, kPasswordFileBlanks);
    if (line.empty() || line.starts_with('#')) continue;
    const size_t equals = line.find('=');
    if (equals == 0 || equals == std::string::npos || equals + 1 == line.size()) {
      return Error{Errc::invalid_config, "line " + std::to_string(number) + " is not NAME=PASSWORD"};
    }
    const std::string name(trim(line.substr(0, equals), kPasswordFileBlanks));
    passwords[name] = trim(line.substr(equals + 1), kPasswordFileBlanks);
  }
  return passwords;
}

}  // namespace millrace::security
