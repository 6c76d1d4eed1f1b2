#include "cli/app/completion.h"

#include <array>
#include <ostream>

#include "broker/kafka_client/groups/groups.h"
#include "cli/base/cli11.h"
#include "cli/objects/verbs.h"
#include "cli/output/text.h"
#include "cli/session/recovery_client.h"
#include "cli/session/session.h"

namespace millrace::cli {

namespace {

constexpr Duration kCompletionPatience = std::chrono::milliseconds(300);  // people wait for each completion
constexpr Duration kForwardedCompletionPatience = std::chrono::seconds(2);

constexpr std::array kCompletionHelp{VerbHelp{"completion", R"(
For bash, add the first line to `~/.bashrc`. For zsh, `~/.zfunc` must be in `fpath`.

  $ source <(millrace completion bash)
  $ millrace completion zsh > ~/.zfunc/_millrace
  $ millrace completion fish > ~/.config/fish/completions/millrace.fish
)"}};

constexpr const char* kBash = R"sh(_millrace() {
  local -a words
  local found
  read -a words <<<"${COMP_LINE:0:COMP_POINT}"
  [[ ${COMP_LINE:0:COMP_POINT} == *[^\\]' ' ]] && words+=('')
  COMPREPLY=()
  while IFS= read -r found; do
    printf -v found %q "$found"
    COMPREPLY+=("$found")
  done < <(millrace complete "${words[@]:1}" 2>/dev/null)
}
complete -o bashdefault -o default -F _millrace millrace
)sh";

// clang-format takes the first line for a directive of C.
// clang-format off
constexpr const char* kZsh = R"sh(#compdef millrace
_millrace() {
  local -a found
  found=(${(f)"$(millrace complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -- $found; else _files; fi
}
compdef _millrace millrace
)sh";
// clang-format on

constexpr const char* kFish = R"sh(function __millrace_complete
  set -l found (millrace complete (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c millrace -f -a '(__millrace_complete)'
)sh";

const CLI::Option* find_option(const CLI::App& app, const std::string& word) {
  return word.starts_with("-") ? app.get_option_no_throw(word) : nullptr;
}

bool takes_value(const CLI::Option* option) { return option != nullptr && option->get_expected_min() > 0; }

void add_values(const CLI::Option& option, Completion& result) {
  const std::string type = option.get_type_name();
  result.has_topics = type.starts_with("TOPIC");
  result.has_groups = type.starts_with("GROUP");
  result.has_deleted_topics = type.starts_with("DELETED-TOPIC");
  if (type.starts_with("KAFKACONNECT"))
    result.kind = type.starts_with("KAFKACONNECTOR") ? "KafkaConnector" : "KafkaConnect";
  if (type.find('|') == std::string::npos) return;
  for (size_t at = 0; at <= type.size();) {
    const size_t end = std::min(type.find('|', at), type.size());
    result.words.push_back(type.substr(at, end - at));
    at = end + 1;
  }
}

// The positional argument that comes after `given` others.
const CLI::Option* positional(const CLI::App& app, size_t given) {
  const CLI::Option* last = nullptr;
  for (const CLI::Option* const option : app.get_options()) {
    if (!option->get_positional()) continue;
    last = option;
    if (given-- == 0) return option;
  }
  return last != nullptr && last->get_expected_max() > 1 ? last : nullptr;
}

// Clients choose names. A line break would make two of one, and a leading hyphen would make it an option.
bool is_safe_to_offer(const std::string& word, const Completion& completion) {
  if (std::find(completion.words.begin(), completion.words.end(), word) != completion.words.end()) return true;
  return !word.starts_with('-') && printable(word) == word;
}

int print_candidates(Session& session, const Completion& completion, const std::string& begin) {
  std::vector<std::string> words = completion.words;
  if (completion.has_topics) {
    const Result<kafka_client::ClusterView> seen = session.cluster().view(std::nullopt);
    if (seen) {
      for (const auto& topic : seen->topics) words.push_back(topic.name);
    }
  }
  if (completion.has_deleted_topics) {
    if (const auto trash = RecoveryClient(session.cluster(), Duration::zero()).trash(TrashAction::list)) {
      for (const auto& topic : trash->topics) words.push_back(printable(topic.name));
    }
  }
  if (completion.has_groups) {
    const auto groups = kafka_client::list_groups(session.cluster());
    if (groups) {
      for (const auto& group : *groups) words.push_back(group.id);
    }
  }
  for (const std::string& word : words) {
    if (word.starts_with(begin) && is_safe_to_offer(word, completion)) session.world().out << word << "\n";
  }
  return kDone;
}

// The value of an option in the words, so that names come from the same cluster.
std::string value_in(const std::vector<std::string>& words, std::initializer_list<std::string_view> names) {
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    if (std::find(names.begin(), names.end(), words[i]) != names.end()) return words[i + 1];
  }
  return "";
}

void take_cluster_options(const std::vector<std::string>& words, ClusterCommand& command) {
  command.bootstrap = value_in(words, {"-b", "--bootstrap-server"});
  if (const std::string file = value_in(words, {"--command-config"}); !file.empty()) command.settings_files = {file};
  if (const std::string directory = value_in(words, {"--data-dir"}); !directory.empty()) command.data_dir = directory;
  command.server = {.kubeconfig = value_in(words, {"--kubeconfig"}), .context = value_in(words, {"--context"})};
  command.is_on_kubernetes = command.server.is_given();
  command.name_space = value_in(words, {"-n", "--namespace"});
  const bool is_count = command.name_space.find_first_not_of("0123456789") == std::string::npos;  // records consume
  if (is_count) command.name_space = value_in(words, {"--namespace"});
  command.cluster_name = value_in(words, {"--cluster"});
  command.as_user = value_in(words, {"--as-user"});
  command.listener = value_in(words, {"--listener"});
  command.patience = command.is_on_kubernetes ? kForwardedCompletionPatience : kCompletionPatience;
}

// These names come from the API server or the local directory, so they need no login to Kafka.
int print_resource_names(World& world, const std::string& kind, const std::vector<std::string>& words) {
  ClusterCommand given;
  take_cluster_options(words, given);
  const ObjectCommand place{.data_dir = given.data_dir.value_or(kDefaultDataDir),
                            .is_on_kubernetes = given.is_on_kubernetes,
                            .server = given.server,
                            .name_space = given.name_space.empty() ? "default" : given.name_space,
                            .is_name_space_given = !given.name_space.empty()};
  return run_on_cluster(world, place, [&](const ObjectCommand& line, kube::Client& kube, kube::http::ApiClient*, bool) {
    for (const kube::Object& one : kube.list(kind, line.name_space, {}).value_or({})) {
      if (one.name().starts_with(words.back())) world.out << one.name() << "\n";
    }
    return kDone;
  });
}

}  // namespace

Completion complete(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* at = &app;
  const CLI::Option* pending = nullptr;  // an option whose value comes next
  size_t given = 0;                      // positional arguments
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    if (takes_value(pending)) {
      pending = nullptr;
      continue;
    }
    pending = find_option(*at, words[i]);
    if (pending != nullptr || words[i].starts_with("-")) continue;
    const auto below = at->get_subcommands([&](const CLI::App* one) { return one->get_name() == words[i]; });
    if (!below.empty()) {
      at = below.front();
      given = 0;
    } else {
      ++given;
    }
  }
  Completion result;
  const std::string last = words.empty() ? "" : words.back();
  if (takes_value(pending)) {
    add_values(*pending, result);
  } else if (last.starts_with("-")) {
    for (const CLI::Option* const option : at->get_options()) {
      for (const std::string& name : option->get_lnames()) result.words.push_back("--" + name);
    }
  } else {
    for (const CLI::App* const one :
         at->get_subcommands([](const CLI::App* sub) { return !sub->get_group().empty(); })) {
      result.words.push_back(one->get_name());
    }
    if (const CLI::Option* const next = positional(*at, given)) add_values(*next, result);
  }
  std::erase_if(result.words, [&](const std::string& word) { return !word.starts_with(last); });
  return result;
}

void add_completion_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* const script = app.add_subcommand("completion", "Print the completion script of a shell");
  const auto shell = std::make_shared<std::string>();
  one_of(script->add_option("shell", *shell)->required(), {"bash", "zsh", "fish"});
  add_help(app, kCompletionHelp);
  script->parse_complete_callback([shell, &command] {
    command.bootstrap = "localhost:9092";  // not used; without it, the command would look for a local cluster
    command.run = [shell](Session& session) {
      session.world().out << (*shell == "bash" ? kBash : *shell == "zsh" ? kZsh : kFish);
      return kDone;
    };
  });

  CLI::App* const hidden = app.add_subcommand("complete")->group("");
  hidden->set_help_flag();
  hidden->prefix_command();
  hidden->parse_complete_callback([hidden, &app, &command] {
    const std::vector<std::string> words = hidden->remaining();
    const Completion completion = complete(app, words);
    if (completion.has_topics || completion.has_groups || completion.has_deleted_topics) {
      take_cluster_options(words, command);
    } else {
      command.bootstrap = "localhost:9092";  // not used; the last word may be an unfinished option for the cluster
    }
    if (!completion.kind.empty()) command.patience = kForwardedCompletionPatience;
    command.run = [completion, words](Session& session) {
      if (!completion.kind.empty()) return print_resource_names(session.world(), completion.kind, words);
      return print_candidates(session, completion, words.empty() ? "" : words.back());
    };
  });
}

}  // namespace millrace::cli
