#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

// Completion of command lines in shells. A shell's script, which `millrace completion SHELL` prints, runs the hidden
// verb `complete` with the words before the cursor.
namespace millrace::cli {

struct ClusterCommand;

// What can stand in the place of the last word. Options say it with their type names: TOPIC, GROUP, KAFKACONNECT,
// KAFKACONNECTOR, or "a|b".
struct Completion {
  std::vector<std::string> words;  // that begin like the last word
  bool has_topics = false;         // names of topics as well
  bool has_deleted_topics = false;
  bool has_groups = false;
  std::string kind{};  // names of resources of this kind as well
};
Completion complete(const CLI::App& app, const std::vector<std::string>& words);

void add_completion_verbs(CLI::App& app, ClusterCommand& command);

}  // namespace millrace::cli
