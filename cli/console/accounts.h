#pragma once

#include <list>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include "cli/browse/registry.h"
#include "cli/console/server/sharing.h"
#include "cli/session/session.h"

namespace millrace::cli {

// The Kafka identity behind a token.
struct Account {
  std::string user;  // "" for the identity with which the console was started
  Target target;
};

// A session with the cluster whose verbs print into memory. One thread uses it at a time.
struct Worker {
  Worker(World& outer, std::shared_ptr<const Account> owner);

  const std::shared_ptr<const Account> account;
  const TimePoint opened;
  std::ostringstream out, err;
  World world;
  std::unique_ptr<Session> session;
  // For records. The cache of the built-in registry belongs to this login, and ends with the session.
  std::shared_ptr<browse::Registry> registry;
};

// The console's tokens, and the connections of each. Connections are never shared between logins. Thread-safe.
class Accounts {
 public:
  Accounts(World& world, Target target) : world_(world), target_(std::move(target)), logging_in_(world.clock, 2) {}

  // Returns a token for the target's own identity. It does not expire.
  std::string admit_owner();
  // Returns a token if a broker accepts the login. Error: permission_denied if it does not.
  Result<std::string> log_in(const std::string& user, const std::string& password);
  void log_out(const std::string& token);
  // Null if the token is unknown or has expired.
  std::shared_ptr<const Account> find(const std::string& token);

  Result<std::unique_ptr<Worker>> borrow(const std::shared_ptr<const Account>& account);
  void give_back(std::unique_ptr<Worker> worker);

 private:
  struct Entry {
    std::string token;
    std::shared_ptr<const Account> account;
    TimePoint expires;
  };

  std::string admit(std::shared_ptr<const Account> account, TimePoint expires);

  World& world_;
  const Target target_;
  console::Slots logging_in_;
  Mutex mutex_;                                  // No other lock is held with it.
  std::list<Entry> entries_ GUARDED_BY(mutex_);  // least recently used first
  std::list<std::unique_ptr<Worker>> idle_ GUARDED_BY(mutex_);
  std::set<std::string> brokers_up_ GUARDED_BY(mutex_);  // as the last session saw them
};

// Chooses the login to end when a new login of `user` would exceed a limit, and returns its index in `users`.
// `users` has the user name of each open login, ordered by the time of its last use. The choice is the least recently
// used login of the user who has the most, so that one user's many logins do not end those of other users.
std::optional<size_t> login_to_end(const std::vector<std::string_view>& users, std::string_view user);

// The same name for all access tokens of one subject. It can be trusted once a broker has accepted the token.
std::string name_of_token(std::string_view token);

// Replaces the credentials in the settings. With OAUTHBEARER, the password is the access token.
void set_login(ClientSettings& settings, const std::string& user, const std::string& password);

}  // namespace millrace::cli
