#include "cli/app/command_line.h"

#include <vector>

#include "broker/base/printable.h"
#include "cli/app/global_options.h"
#include "cli/app/mistakes.h"
#include "cli/app/verbs.h"
#include "cli/base/cli11.h"
#include "cli/base/literal_words.h"
#include "cli/base/world.h"

namespace millrace::cli {

namespace {

constexpr const char* kFooter =
    "Options that name the cluster or the output format may also stand before the verb.\n"
    "Exit codes: 0 success; 1 failure, explained on standard error; 2 invalid command line or manifest.";

// Scripts may rely on the default where an empty value is accepted, but the cause can also be an unset variable.
void warn_of_empty_targets(const CLI::App& verb, std::ostream& err) {
  for (const CLI::App* const below : verb.get_subcommands()) warn_of_empty_targets(*below, err);
  for (const char* const name : {"--bootstrap-server", "--data-dir", "--kubeconfig", "--context", "--namespace"}) {
    const CLI::Option* const option = verb.get_option_no_throw(name);
    if (option != nullptr && option->count() > 0 && option->results().back().empty()) {
      err << "millrace: warning: the value of " << name << " is empty\n";
    }
  }
}

}  // namespace

std::variant<CommandLine, int> parse_command_line(int argc, const char* const* argv, std::ostream& out,
                                                  std::ostream& err) {
  const bool is_plugin = argc > 0 && std::string_view(argv[0]).ends_with("kubectl-millrace");
  const std::string program = is_plugin ? kPlugin : "millrace";
  CommandLine line;
  line.objects.program = line.connectors.objects.program = line.cluster.program = program;
  CLI::App app("Runs Millrace clusters from manifests and shows their state.", program);
  app.require_subcommand(1);
  app.footer(kFooter);
  add_verbs(app, line);

  const Result<std::vector<std::string>> words = with_options_behind_verb(app, {argv + 1, argv + argc});
  if (!words) {
    err << "millrace: " << words.error().context << "\n";
    return kUsage;
  }
  try {
    parse_literally(app, *words);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error, out, err);  // --help or --version
    err << printable_lines(as_typed(words_for_mistake(app, error)));
    return kUsage;
  }
  warn_of_empty_targets(app, err);
  choose_backend(app, line.cluster);
  return line;
}

}  // namespace millrace::cli
