#pragma once

#include "cli/browse/registry.h"
#include "cli/console/accounts.h"
#include "cli/console/operator_pages.h"
#include "cli/console/server/web_server.h"
#include "cli/session/registry_choice.h"

namespace millrace::cli {

struct ConsoleOptions {
  console::WebOptions web{};
  Target target{};
  std::string launcher{};  // "kubectl " if equivalent commands use the plugin
  std::string where{};     // the options that name the cluster in equivalent commands; see where_of()
  std::string place{};     // the same for verbs that work with resources; see place_of()
  bool has_login = false;  // Otherwise the token in the link stands for the target's identity.
  bool is_read_only = false;
  bool is_in_pod = false;
  RegistryChoice registry_choice{};
  std::shared_ptr<browse::Registry> registry{};  // the one with that URL; all logins share its credentials
  // The same, for logins without Describe on the cluster. It must be set if `registry` and `has_login` are.
  std::shared_ptr<browse::Registry> confined_registry{};
};

std::string where_of(const ClusterCommand& command);
std::string place_of(const ClusterCommand& command);

// A running web console. It decides who may make which request, and passes each request to its page or verb.
class Console final : private console::Backend {
 public:
  // Errors have complete messages. The code is invalid_config for options that are not safe.
  static Result<std::unique_ptr<Console>> start(World& world, ConsoleOptions options);

  // Without logins, the link contains the token.
  std::string link() const;

 private:
  using Json = nlohmann::json;

  Console(World& world, ConsoleOptions options);

  bool knows(const std::string& token) override { return accounts_.find(token) != nullptr; }
  console::Reply answer(const console::Call& call) override;
  console::Reply log_in(const console::Call& call);
  console::Reply route(const console::Call& call, Worker& worker);
  console::Reply read_records(const console::Call& call, Worker& worker);
  Result<Json> describe_session(Worker& worker);
  Result<Json> act(const std::string& name, const console::Call& call, Worker& worker);
  Result<Json> manifest_for(const std::string& action, const console::Arguments& given, Session& session);
  Result<Json> ask_operator(const console::Call& call, Session& session);
  Result<Json> read_schemas(const console::Call& call, Session& session);
  // An external registry sees the console's credentials, so it cannot tell the logins apart.
  bool shares_registry() const { return options_.has_login && !options_.registry_choice.url.empty(); }
  Result<std::vector<std::string>> registry_options(bool is_change, Session& session) const;
  Status check_operator_access(Session& session) const;

  const ConsoleOptions options_;
  Accounts accounts_;
  const std::string owner_token_;
  // These bound the memory. Reads of records have their own slots, so that searches do not hold up other pages.
  console::Slots record_slots_, page_slots_;
  std::optional<OperatorPages> operator_;
  std::unique_ptr<app::HttpEndpoint> server_;  // It stops first.
};

}  // namespace millrace::cli
