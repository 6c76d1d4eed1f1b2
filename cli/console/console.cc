#include "cli/console/console.h"

#include <malloc.h>

#include "broker/base/strings.h"
#include "broker/schemas/client/subjects.h"
#include "cli/browse/browse.h"
#include "cli/console/actions.h"
#include "cli/console/connector_pages.h"
#include "cli/console/kafka_pages.h"
#include "cli/console/manifest_edits.h"
#include "cli/console/schema_pages.h"
#include "cli/console/server/guard.h"

namespace millrace::cli {

using console::Call, console::Reply, console::reply_of;

namespace {

constexpr int kRecordReadsMax = 2, kPageReadsMax = 6;

bool reads_records(const Call& call) {
  return call.name == "records" || call.name == "record" || call.name == "record/raw";
}

}  // namespace

std::string where_of(const ClusterCommand& command) {
  std::string words;
  const auto add = [&](const char* option, const std::string& value) {
    if (!value.empty()) words.append(" ").append(option).append(" ").append(shell_word(value));
  };
  add("-b", command.bootstrap);
  add("--data-dir", command.data_dir.value_or(""));
  add("--kubeconfig", command.server.kubeconfig);
  add("--context", command.server.context);
  add("--namespace", command.name_space);
  add("--cluster", command.cluster_name);
  add("--as-user", command.as_user);
  add("--listener", command.listener);
  for (const std::string& file : command.settings_files) add("--command-config", file);
  return words;
}

std::string place_of(const ClusterCommand& command) {
  return where_of({.data_dir = command.data_dir, .server = command.server});
}

Console::Console(World& world, ConsoleOptions options)
    : options_(std::move(options)),
      accounts_(world, options_.target),
      owner_token_(options_.has_login ? "" : accounts_.admit_owner()),
      record_slots_(world.clock, kRecordReadsMax),
      page_slots_(world.clock, kPageReadsMax) {
  if (options_.target.objects) operator_.emplace(world.clock, options_.target, options_.is_in_pod);
}

Result<std::unique_ptr<Console>> Console::start(World& world, ConsoleOptions options) {
  if (!console::is_loopback(options.web.address.host) && !(options.has_login && options.web.keys)) {
    return Error{
        Errc::invalid_config,
        "to listen on an address other than loopback, the console needs --login, --tls-certificate and --tls-key"};
  }
  // Without SASL, every password would seem to be right.
  if (options.has_login && !to_upper(trim(options.target.settings["security.protocol"])).starts_with("SASL_")) {
    return Error{Errc::invalid_config,
                 "--login needs security.protocol=SASL_SSL or SASL_PLAINTEXT in the file of --command-config"};
  }
  ::mallopt(M_ARENA_MAX, 1);               // Otherwise each thread's arena keeps the memory of its largest request.
  ::mallopt(M_MMAP_THRESHOLD, 4'300'000);  // A usual Fetch response reuses memory, and larger ones return it at once.
  ::mallopt(M_TRIM_THRESHOLD, 8 << 20);
  options.target.settings.try_emplace("client.id", "millrace-console");
  std::unique_ptr<Console> made(new Console(world, std::move(options)));
  TRY_ASSIGN(made->server_, console::serve(made->options_.web, *made));
  return made;
}

std::string Console::link() const {
  const console::WebOptions& web = options_.web;
  const std::string host = console::is_loopback(web.address.host) ? web.address.host
                           : web.hosts.empty()                    ? "localhost"
                                                                  : web.hosts.front();
  return (web.keys ? "https://" : "http://") + host_port(host, server_->port()) +
         (options_.has_login ? "/" : "/#token=" + owner_token_);
}

Reply Console::answer(const Call& call) {
  if (call.name == "login") return log_in(call);
  const std::shared_ptr<const Account> account = accounts_.find(call.token);
  if (!account)
    return console::refusal(401, options_.has_login ? "log in first" : "open the link that the console has printed");
  if (call.name == "logout" && call.is_post && options_.has_login) {
    accounts_.log_out(call.token);
    return reply_of(Json::object());
  }
  const Result<console::Slots::Permit> permit = (reads_records(call) ? record_slots_ : page_slots_).take();
  if (!permit) return reply_of(permit.error());
  Result<std::unique_ptr<Worker>> worker = accounts_.borrow(account);
  if (!worker) return reply_of(worker.error());
  if (options_.has_login) {
    const Result<kafka_client::Connection*> broker = (*worker)->session->cluster().any();
    if (!broker && broker.error().code != Errc::permission_denied) return reply_of(broker.error());
    if (!broker) {
      accounts_.log_out(call.token);
      return console::refusal(401, broker.error().context);
    }
  }
  if (auto& registry = (*worker)->registry; !registry) {
    registry = options_.registry ? options_.registry
                                 : browse::Registry::over(schema_client::over_kafka((*worker)->session->cluster()),
                                                          (*worker)->world.clock, /*is_built_in=*/true);
    if (shares_registry() && !check_describe_cluster(*(*worker)->session)) registry = options_.confined_registry;
  }
  Reply reply = route(call, **worker);
  accounts_.give_back(*std::move(worker));
  return reply;
}

Reply Console::log_in(const Call& call) {
  const std::string_view mechanism = options_.has_login ? trim(options_.target.settings.at("sasl.mechanism")) : "";
  if (!call.is_post) return reply_of(Json{{"mechanism", mechanism}});
  if (!options_.has_login) return console::refusal(404, "this console has no logins");
  std::string user = call.arguments.text("username"), password = call.arguments.text("password");
  // Who has a login may send larger requests, but a token's claims are parsed before any broker has checked them.
  constexpr size_t kCredentialBytesMax = 16U << 10;
  if (user.size() + password.size() > kCredentialBytesMax)
    return console::refusal(413, "the credentials are larger than 16 KiB");
  if (mechanism == kafka_client::kOAuthBearer) {  // The brokers would not check a name that comes with a token.
    password = std::string(trim(password));
    user = name_of_token(password);
  }
  const Result<std::string> token = accounts_.log_in(user, password);
  if (token) return reply_of(Json{{"token", *token}});
  return console::refusal(token.error().code == Errc::permission_denied ? 401 : 503, token.error().context);
}

Reply Console::route(const Call& call, Worker& worker) {
  static const std::map<std::string, PageResult (*)(Session&, const console::Arguments&)> kKafkaPages{
      {"overview", overview_page}, {"topics", topics_page},          {"topic-details", topic_details},
      {"groups", groups_page},     {"group-details", group_details}, {"certificates", certificates_page},
      {"broker", broker_page},     {"settings", settings_page}};
  constexpr std::string_view kActions = "actions/";
  Session& session = *worker.session;
  if (call.name == "session") return reply_of(describe_session(worker));
  if (call.name.starts_with(kActions)) return reply_of(act(call.name.substr(kActions.size()), call, worker));
  if (reads_records(call) || call.name == "record/encoding") return read_records(call, worker);
  if (kKafkaPages.contains(call.name)) return reply_of(kKafkaPages.at(call.name)(session, call.arguments));
  if (call.name == "subjects" || call.name == "subject" || call.name == "schema")
    return reply_of(read_schemas(call, session));
  return reply_of(ask_operator(call, session));
}

Reply Console::read_records(const Call& call, Worker& worker) {
  Session& session = *worker.session;
  Json query = Json::object();
  for (const auto& [name, values] : call.arguments.all()) query[name] = values.front();
  if (call.name == "records") return reply_of(browse::read_records(session.cluster(), worker.registry.get(), query));
  if (call.name == "record") return reply_of(browse::read_record(session.cluster(), worker.registry.get(), query));
  if (call.name == "record/encoding") {
    // An external registry does not know the user, so the brokers decide whose topic this is.
    const auto seen = session.cluster().view_existing({call.arguments.text("topic")});
    return reply_of(seen ? browse::describe_encoding(*worker.registry, query) : seen.error());
  }
  Result<std::string> bytes = browse::read_raw(session.cluster(), query);
  return bytes ? Reply{.body = *std::move(bytes), .is_download = true} : reply_of(bytes.error());
}

Status Console::check_operator_access(Session& session) const {
  if (!operator_) return Error{Errc::not_found, "this console was not started for a KafkaCluster"};
  return options_.has_login ? check_describe_cluster(session) : ok();
}

Result<nlohmann::json> Console::read_schemas(const Call& call, Session& session) {
  if (shares_registry()) TRY(check_describe_cluster(session));
  TRY_ASSIGN(const schema_client::Client registry, registry_of(session, options_.registry_choice));
  const auto read = call.name == "subjects" ? subjects_page : call.name == "subject" ? subject_page : schema_page;
  PageResult page = read(session, registry, call.arguments);
  if (!page) return registry_error(page.error());
  return page;
}

// The options that name the registry for a verb, if the user may run it.
Result<std::vector<std::string>> Console::registry_options(bool is_change, Session& session) const {
  if (shares_registry() && is_change) {
    return Error{Errc::permission_denied, "a console with logins does not change an external schema registry"};
  }
  if (shares_registry()) TRY(check_describe_cluster(session));
  const RegistryChoice& choice = options_.registry_choice;
  std::vector<std::string> words;
  if (!choice.url.empty()) words.push_back("--schema-registry=" + choice.url);
  if (!choice.settings_file.empty()) words.push_back("--schema-registry-config=" + choice.settings_file);
  return words;
}

// With a KafkaCluster this needs no broker, so the page can explain why all of them are down.
Result<nlohmann::json> Console::describe_session(Worker& worker) {
  TRY_ASSIGN(const bool has_extensions, operator_ ? Result<bool>(true) : is_millrace(*worker.session));
  const Status access = check_operator_access(*worker.session);
  if (operator_ && !access && access.error().code != Errc::permission_denied) return access.error();
  return Json{{"cluster", operator_ ? options_.target.cluster_name : options_.target.bootstrap},
              {"user", worker.account->user},
              {"readOnly", options_.is_read_only},
              {"sharedRegistry", shares_registry()},
              {"millrace", has_extensions},
              {"operator", access.has_value()},
              {"version", version_words()}};
}

Result<nlohmann::json> Console::act(const std::string& name, const Call& call, Worker& worker) {
  const Action* const action = find_action(name);
  if (action == nullptr) return Error{Errc::not_found, "there is no such action"};
  if (action->effect == Action::Effect::changes) {
    if (options_.is_read_only) return Error{Errc::permission_denied, "the console is read-only"};
    if (!call.is_post) return Error{Errc::permission_denied, "a change needs a POST request"};
  }
  TRY(check_arguments(*action, call.arguments));
  std::vector<std::string> own_options;
  if (name.starts_with("schema-") || (name == "records-produce" && !shares_registry())) {
    TRY_ASSIGN(own_options, registry_options(action->effect == Action::Effect::changes, *worker.session));
  }
  std::string where = options_.where;
  if (name == "records-produce" && shares_registry()) where += " --schema-registry URL";
  for (const std::string& word : own_options) where.append(" ").append(shell_word(word));
  TRY_ASSIGN(Json manifest, manifest_for(name, call.arguments, *worker.session));
  if (!manifest.is_null()) return Json{{"manifest", std::move(manifest)}};
  Json outcome{{"command", options_.launcher + command_text(*action, call.arguments, where)}};
  if (call.arguments.has("preview")) return outcome;
  TRY_ASSIGN(Json done, run_action(worker, *action, call.arguments, own_options));
  done.update(outcome);
  return done;
}

// Null if no manifest owns what the action changes. If that is unknown, the action fails.
Result<nlohmann::json> Console::manifest_for(const std::string& action, const console::Arguments& given,
                                             Session& session) {
  if (operator_ && action.starts_with("broker-")) {
    return Error{Errc::permission_denied, "a KafkaCluster configures these brokers; change its spec.config"};
  }
  const std::optional<Ownership> subject = possible_owner(action, given);
  if (!operator_ || !subject) return Json();
  if (subject->kind == "KafkaSchema" && !options_.registry_choice.url.empty()) return Json();
  const Status access = check_operator_access(session);
  if (!access) {  // The answer must not reveal that a topic or user exists.
    if (subject->kind == "KafkaUser" || access.error().code != Errc::permission_denied) return access.error();
    if (action == "topic-create") return Json();
    if (subject->kind == "KafkaTopic") TRY(session.cluster().view_existing({subject->name}));
    if (subject->kind == "KafkaGroup") TRY(settings_page(session, given));
    if (subject->kind == "KafkaSchema") {
      TRY_ASSIGN(const schema_client::Client registry, registry_of(session, options_.registry_choice));
      const auto versions = schema_client::read_versions(registry, subject->name);
      if (!versions && versions.error().code != Errc::not_found) return versions.error();
    }
  }
  TRY_ASSIGN(const auto owner, operator_->owner_of(subject->kind, subject->name, !given.has("preview")));
  if (!owner) return Json();
  Result<Json> manifest = edited_manifest(*owner, action, given);
  if ((manifest && manifest->is_null()) || access) return manifest;
  return Error{
      Errc::permission_denied,
      "a " + subject->kind + " owns this; to see its manifest, you need the permission Describe on the cluster"};
}

Result<nlohmann::json> Console::ask_operator(const Call& call, Session& session) {
  TRY(check_operator_access(session));
  if (call.name == "operator") return operator_->status();
  if (call.name == "metrics") return operator_->metrics();
  if (call.name == "slow") return operator_->slow_requests();
  if (call.name == "plan") return operator_->plan(call.arguments);
  if (call.name == "topic-owners") return operator_->named_owners("KafkaTopic", call.arguments);
  if (call.name == "schema-owners") return operator_->named_owners("KafkaSchema", call.arguments);
  if (call.name == "group-owners") return operator_->all_owners("KafkaGroup");
  if (call.name == "user-owners") return operator_->all_owners("KafkaUser");
  if (call.name == "connectors") {
    TRY_ASSIGN(const auto resources, operator_->connect_resources());
    TRY_ASSIGN(Json page, connectors_page(session, *resources, call.arguments, options_.has_login));
    page["program"] = options_.launcher + "millrace" + options_.place;
    return page;
  }
  return Error{Errc::not_found, "there is no such page"};
}

}  // namespace millrace::cli
