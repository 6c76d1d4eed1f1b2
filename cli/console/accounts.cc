#include "cli/console/accounts.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "broker/base/host_port.h"
#include "broker/base/strings.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::cli {

namespace {

constexpr size_t kLoginsMax = 256, kLoginsOfUserMax = 32, kIdleWorkersMax = 6, kTokenCharacters = 32;
constexpr std::chrono::hours kLoginAgeMax{12};
constexpr std::chrono::seconds kBrokerPatience{10};
// New connections authenticate again, so a changed password ends a login after this time at the latest.
constexpr std::chrono::seconds kWorkerAgeMax{60};

std::string jaas_option(const std::string& name, std::string_view value) {
  std::string text = " " + name + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') text += '\\';
    text += c;
  }
  return text + '"';
}

}  // namespace

std::optional<size_t> login_to_end(const std::vector<std::string_view>& users, std::string_view user) {
  std::map<std::string_view, size_t> counts{{user, 1}};
  for (const std::string_view one : users) ++counts[one];
  if (counts.at(user) <= kLoginsOfUserMax && users.size() < kLoginsMax) return std::nullopt;
  const auto first_of_most = std::ranges::max_element(users, {}, [&](std::string_view one) { return counts.at(one); });
  return static_cast<size_t>(first_of_most - users.begin());
}

// Only the claims count, because one signature has many spellings.
std::string name_of_token(std::string_view token) {
  constexpr size_t kDigestBytes = 8;
  const std::vector<std::string_view> parts = split(token, '.');
  std::string identity(parts.size() == 3 ? parts[1] : token);
  std::ranges::replace(identity, '-', '+');
  std::ranges::replace(identity, '_', '/');
  identity.append((4 - identity.size() % 4) % 4, '=');
  const nlohmann::json claims =
      nlohmann::json::parse(tls::from_base64(identity).value_or(""), nullptr, /*allow_exceptions=*/false);
  if (const auto subject = claims.find("sub"); subject != claims.end() && subject->is_string())
    identity = subject->get<std::string>();
  return "Token " + to_hex(tls::digest(tls::Hash::sha256, identity).substr(0, kDigestBytes));
}

void set_login(ClientSettings& settings, const std::string& user, const std::string& password) {
  settings["sasl.oauthbearer.token.endpoint.url"] = "";
  settings["sasl.jaas.config"] = "Console required" + jaas_option("username", user) +
                                 jaas_option("password", password) + jaas_option("token", password) + ";";
}

Worker::Worker(World& outer, std::shared_ptr<const Account> owner)
    : account(std::move(owner)),
      opened(outer.clock.now()),
      world{.out = out,
            .err = err,
            .fs = outer.fs,
            .clock = outer.clock,
            .random = outer.random,
            .brokers = outer.brokers} {}

std::string Accounts::admit_owner() { return admit(std::make_shared<Account>(Account{"", target_}), TimePoint::max()); }

Result<std::string> Accounts::log_in(const std::string& user, const std::string& password) {
  // These bytes separate the fields of PLAIN and OAUTHBEARER.
  const bool has_separator = (user + password).find_first_of(std::string_view("\0\1", 2)) != std::string::npos;
  if (user.empty() || password.empty() || has_separator) {
    return Error{Errc::permission_denied, "enter a user name and a password"};
  }
  TRY_ASSIGN(const console::Slots::Permit permit, logging_in_.take());
  Target target = target_;
  set_login(target.settings, user, password);
  const auto account = std::make_shared<const Account>(Account{user, std::move(target)});
  TRY_ASSIGN(std::unique_ptr<Worker> worker, borrow(account));
  TRY(worker->session->cluster().view(std::vector<std::string>{}));
  give_back(std::move(worker));
  return admit(account, world_.clock.now() + kLoginAgeMax);
}

std::string Accounts::admit(std::shared_ptr<const Account> account, TimePoint expires) {
  const MutexLock lock(mutex_);
  std::vector<std::string_view> users;
  users.reserve(entries_.size());
  for (const Entry& entry : entries_) users.emplace_back(entry.account->user);
  if (const std::optional<size_t> index = login_to_end(users, account->user))
    entries_.erase(std::next(entries_.begin(), static_cast<ptrdiff_t>(*index)));
  entries_.push_back({tls::secret_text(kTokenCharacters), std::move(account), expires});
  return entries_.back().token;
}

void Accounts::log_out(const std::string& token) {
  const MutexLock lock(mutex_);
  entries_.remove_if([&](const Entry& entry) { return tls::is_same_secret(entry.token, token); });
}

std::shared_ptr<const Account> Accounts::find(const std::string& token) {
  const MutexLock lock(mutex_);
  entries_.remove_if([now = world_.clock.now()](const Entry& entry) { return entry.expires <= now; });
  const auto found =
      std::ranges::find_if(entries_, [&](const Entry& entry) { return tls::is_same_secret(entry.token, token); });
  if (found == entries_.end()) return nullptr;
  entries_.splice(entries_.end(), entries_, found);
  return found->account;
}

Result<std::unique_ptr<Worker>> Accounts::borrow(const std::shared_ptr<const Account>& account) {
  std::list<std::unique_ptr<Worker>> expired;  // They close their connections outside of the lock.
  std::unique_ptr<Worker> worker;
  std::set<std::string> up;
  {
    const MutexLock lock(mutex_);
    for (auto& one : idle_) {
      if (world_.clock.now() - one->opened > kWorkerAgeMax) {
        expired.push_back(std::move(one));
      } else if (!worker && one->account == account) {
        worker = std::move(one);
      }
    }
    idle_.remove(nullptr);
    up = brokers_up_;
  }
  if (worker) return worker;
  worker = std::make_unique<Worker>(world_, account);
  ClusterCommand command;
  command.is_json = true;
  command.patience = kBrokerPatience;
  // Brokers that are up come first. Otherwise each new session would wait for one that hangs.
  std::vector<std::string_view> addresses = split(account->target.bootstrap, ',');
  std::stable_partition(addresses.begin(), addresses.end(),
                        [&](std::string_view one) { return up.contains(std::string(one)); });
  Target target = account->target;
  target.bootstrap = join(addresses, ",");
  TRY_ASSIGN(worker->session, Session::open(worker->world, command, std::move(target)));
  return worker;
}

void Accounts::give_back(std::unique_ptr<Worker> worker) {
  std::unique_ptr<Worker> surplus;  // It closes its connections outside of the lock.
  const MutexLock lock(mutex_);
  if (const auto& brokers = worker->session->cluster().brokers(); !brokers.empty()) {
    brokers_up_.clear();
    for (const auto& one : brokers) brokers_up_.insert(host_port(one.host, one.port));
  }
  idle_.push_front(std::move(worker));
  if (idle_.size() <= kIdleWorkersMax) return;
  surplus = std::move(idle_.back());
  idle_.pop_back();
}

}  // namespace millrace::cli
