#pragma once

#include <nlohmann/json.hpp>

#include "cli/console/accounts.h"
#include "cli/console/server/arguments.h"

// The console runs the verbs themselves, so an action and its equivalent command cannot differ.
namespace millrace::cli {

// A verb that the page may run. Its other options, such as those that name files or addresses, are out of reach.
struct Action {
  enum class Effect : uint8_t { reads, changes };

  std::string name;  // in the URL
  Effect effect;
  std::vector<std::string> words;
  std::string operand{};               // the argument with the verb's operands
  std::vector<std::string> options{};  // Arguments have the names of the options.
  std::vector<std::string> flags{};
};

// Null if there is no such action.
const Action* find_action(std::string_view name);
// Error: invalid_argument if an argument is unknown, or has several values although the action takes one.
Status check_arguments(const Action& action, const console::Arguments& given);

std::string shell_word(std::string_view text);
// The equivalent command, without passwords. `where` has the options that name the cluster, each after a space.
std::string command_text(const Action& action, const console::Arguments& given, const std::string& where);
// Runs the verb, and returns what it prints with `-o json` as `result`, and its `warnings`. Errors have the verb's
// message. `own_options` come from the console's command line.
Result<nlohmann::json> run_action(Worker& worker, const Action& action, const console::Arguments& given,
                                  const std::vector<std::string>& own_options);

}  // namespace millrace::cli
