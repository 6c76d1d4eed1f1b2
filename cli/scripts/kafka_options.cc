#include "cli/scripts/kafka_options.h"

#include <ostream>

#include "broker/base/numbers.h"
#include "cli/base/cli11.h"
#include "cli/base/cluster_command.h"
#include "cli/session/session.h"
#include "cli/session/settings.h"
#include "operator/app/operator_runtime.h"

namespace millrace::cli {

namespace {

using Kind = KafkaOption::Kind;

constexpr std::chrono::seconds kStartMax{60};  // Kafka's default.api.timeout.ms

// Every script has these.
constexpr std::array kCommon{
    KafkaOption{"bootstrap-server", Kind::value,
                "Addresses of the cluster. Default: $MILLRACE_BOOTSTRAP, or localhost:9092"},
    KafkaOption{"broker-list", Kind::value, "The same"},
    KafkaOption{"command-config", Kind::value, "File with settings of the client, such as those for TLS and SASL"},
    KafkaOption{"zookeeper", Kind::refused, "--bootstrap-server"},
    KafkaOption{"help", Kind::flag, "Print this text"},
    KafkaOption{"version", Kind::flag, "Print the version"}};

Error mistake(const std::string& what) { return {Errc::invalid_argument, what}; }

Result<const KafkaOption*> find(std::span<const KafkaOption> known, std::string_view name) {
  for (const KafkaOption& one : known) {
    if (one.name == name) return &one;
  }
  const KafkaOption* found = nullptr;
  for (const KafkaOption& one : known) {
    if (!one.name.starts_with(name)) continue;
    if (found != nullptr) {
      return mistake("--" + std::string(name) + " may stand for --" + std::string(found->name) + " and --" +
                     std::string(one.name));
    }
    found = &one;
  }
  if (found == nullptr) return mistake("--" + std::string(name) + " is not an option of this command");
  return found;
}

// The script reports what remains wrong afterwards.
void wait_for_cluster(Session& session) {
  kafka_client::Waiter& waiter = *session.cluster().transport().waiter;
  const TimePoint end = waiter.clock().now() + kStartMax;
  for (bool is_told = false;; is_told = true) {
    const Result<kafka_client::Connection*> opened = session.cluster().any();
    if (opened || opened.error().code != Errc::connection_refused || waiter.clock().now() > end) return;
    if (!is_told) {
      session.world().err << "millrace: " << opened.error().context << "; trying again for " << kStartMax.count()
                          << " s" << std::endl;
    }
    if (!waiter.pause()) return;
  }
}

int run_script(Session& session, const KafkaOptions& options, const KafkaScript& script) {
  if (script.waits_for_cluster) wait_for_cluster(session);
  return script.run(session, options);
}

// The console's scripts have older names for both kinds of options.
Status take_client_settings(const KafkaOptions& options, ClusterCommand& command) {
  for (const char* const name : {"producer.config", "consumer.config", "command-config"}) {
    if (options.has(name)) command.settings_files.push_back(options.get(name));
  }
  for (const char* const name : {"producer-property", "consumer-property", "command-property"}) {
    TRY_ASSIGN(const auto given, options.properties(name));
    for (const auto& [key, value] : given) command.settings[key] = value;
  }
  return ok();
}

// --broker-list has another meaning in kafka-reassign-partitions.
bool has_own_option(const KafkaScript& script, std::string_view name) {
  return std::any_of(script.options.begin(), script.options.end(), [&](const auto& one) { return one.name == name; });
}

std::vector<KafkaOption> all_options_of(const KafkaScript& script) {
  std::vector<KafkaOption> all(script.options.begin(), script.options.end());
  for (const KafkaOption& one : kCommon) {
    if (!has_own_option(script, one.name)) all.push_back(one);
  }
  return all;
}

std::string help_text(const KafkaScript& script) {
  std::string text = "Options of Apache Kafka's script:\n";
  const auto add = [&](const KafkaOption& one) {
    if (one.kind == Kind::ignored || one.kind == Kind::refused) return;
    std::string left = "  --" + std::string(one.name) + (one.kind == Kind::flag ? "" : " VALUE");
    left.resize(std::max<size_t>(left.size() + 2, 36), ' ');
    text += left + std::string(one.help) + "\n";
  };
  for (const KafkaOption& one : all_options_of(script)) add(one);
  return text;
}

}  // namespace

Result<KafkaOptions> KafkaOptions::parse(std::span<const KafkaOption> known, const std::vector<std::string>& words) {
  KafkaOptions result;
  for (size_t i = 0; i < words.size(); ++i) {
    if (words[i].starts_with("-") && !words[i].starts_with("--")) {
      return mistake(words[i] + " is not an option of this command; its options begin with two hyphens");
    }
    if (!words[i].starts_with("--") || words[i].size() == 2) {
      return mistake("'" + words[i] + "' does not belong to an option");
    }
    const size_t equals = words[i].find('=');
    const bool has_value = equals != std::string::npos;
    TRY_ASSIGN(const KafkaOption* const option, find(known, std::string_view(words[i]).substr(2, equals - 2)));
    const std::string name(option->name);
    if (option->kind == Kind::refused)
      return mistake("--" + name + " is not supported; use " + std::string(option->help));
    std::vector<std::string>& values = result.values_[name];
    if (option->kind == Kind::flag) {
      if (has_value) return mistake("--" + name + " takes no value");
    } else if (has_value) {
      values.push_back(words[i].substr(equals + 1));
    } else if (i + 1 < words.size() && (option->kind != Kind::optional_value || !words[i + 1].starts_with("--"))) {
      values.push_back(words[++i]);
    } else if (option->kind != Kind::optional_value) {
      return mistake("--" + name + " needs a value");
    }
  }
  return result;
}

std::string KafkaOptions::get(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() || found->second.empty() ? "" : found->second.back();
}

std::vector<std::string> KafkaOptions::all(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

Result<std::optional<int64_t>> KafkaOptions::number(std::string_view name) const {
  if (!has(name)) return std::optional<int64_t>();
  const std::string text = get(name);
  const std::optional<int64_t> value = parse_number<int64_t>(text);
  if (!value) return mistake("--" + std::string(name) + " needs a number, not '" + text + "'");
  return value;
}

Result<std::map<std::string, std::string>> KafkaOptions::properties(std::string_view name) const {
  std::map<std::string, std::string> result;
  for (const std::string& text : all(name)) {
    TRY_ASSIGN(const auto one, settings_of({text}));
    result.insert_or_assign(one.begin()->first, one.begin()->second);
  }
  return result;
}

void add_kafka_script(CLI::App& app, ClusterCommand& command, const KafkaScript& script) {
  CLI::App* const verb = app.add_subcommand(script.name, script.help);
  verb->group("Apache Kafka's scripts, with their options");
  verb->set_help_flag();
  verb->prefix_command();
  verb->footer(help_text(script));
  verb->parse_complete_callback([verb, &command, script] {
    const Result<KafkaOptions> options = KafkaOptions::parse(all_options_of(script), verb->remaining());
    if (!options) throw CLI::ValidationError(options.error().context);
    if (options->has("help")) throw CLI::CallForHelp();
    if (options->has("version")) throw CLI::CallForVersion(version_words(), 0);
    const bool uses_list = !options->has("bootstrap-server") && !has_own_option(script, "broker-list");
    command.bootstrap = without_protocols(options->get(uses_list ? "broker-list" : "bootstrap-server"));
    if (const Status taken = take_client_settings(*options, command); !taken)
      throw CLI::ValidationError(taken.error().context);
    command.ends_cleanly = script.ends_cleanly;
    command.run = [options = *options, script](Session& session) { return run_script(session, options, script); };
  });
}

}  // namespace millrace::cli
