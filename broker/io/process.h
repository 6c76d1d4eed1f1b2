#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"

namespace millrace::io {

struct ProcessOptions {
  std::vector<std::string> argv;           // [0] is a path, or a program name to find in PATH
  std::map<std::string, std::string> env;  // added to this process's environment; overrides it
  std::string working_directory;           // "": the same as this process's
  std::string output_path;  // standard output is appended to this file; so is standard error unless it has its own path
  std::string error_path;
  // Whether the program may talk to the user. If so, it belongs to this process's group, so that Ctrl-C reaches it,
  // too.
  enum class Terminal : uint8_t {
    none,
    shown,   // standard error is this process's
    shared,  // so is standard input
  };
  Terminal terminal = Terminal::none;
  bool is_killed_with_parent = false;  // SIGKILL instead of SIGTERM when the thread that started it ends
};

struct ExitStatus {
  int code = 0;    // valid if signal is 0
  int signal = 0;  // the signal that ended the process

  bool succeeded() const { return code == 0 && signal == 0; }
  std::string to_string() const {
    return signal != 0 ? "killed by signal " + std::to_string(signal) : "exited with code " + std::to_string(code);
  }
};

// A child process. Used by one thread at a time. If the child still runs, the destructor kills it and waits for its
// end.
class Process {
 public:
  virtual ~Process() = default;
  virtual int64_t pid() const = 0;
  // Returns nothing while the process runs. Never blocks. The result does not change any more.
  virtual std::optional<ExitStatus> exit_status() = 0;
  // Waits for the end of the process for at most `timeout`.
  virtual std::optional<ExitStatus> wait(std::chrono::milliseconds timeout) = 0;
  virtual void terminate() = 0;  // SIGTERM; ignored if the process has ended
  virtual void kill() = 0;       // SIGKILL
};

// The only way to start processes. Thread-safe. Children get SIGTERM when the thread that started them ends, so that
// none outlives a crashed parent. Errors of start(): not_found (no such program), permission_denied, io.
class ProcessRunner {
 public:
  virtual ~ProcessRunner() = default;
  virtual Result<std::unique_ptr<Process>> start(const ProcessOptions& options) = 0;
};

}  // namespace millrace::io
