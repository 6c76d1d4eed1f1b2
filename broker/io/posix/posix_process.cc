#include "broker/io/posix/posix_process.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "broker/io/posix/posix_file.h"

namespace millrace::io::posix {

namespace {

constexpr mode_t kOutputMode = 0640;

// Closes the descriptor when it is destroyed; -1: none.
class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  int get() const { return number_; }

 private:
  const int number_;
};

int open_output(const std::string& path) {
  const char* const name = path.empty() ? "/dev/null" : path.c_str();
  return ::open(name, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, kOutputMode);
}

class PosixProcess final : public Process {
 public:
  PosixProcess(pid_t pid, int pid_fd) : pid_(pid), pid_fd_(pid_fd) {}
  PosixProcess(const PosixProcess&) = delete;
  PosixProcess& operator=(const PosixProcess&) = delete;
  ~PosixProcess() override {
    kill();
    while (!ended_) reap(0);
    if (pid_fd_ >= 0) ::close(pid_fd_);
  }

  int64_t pid() const override { return pid_; }

  std::optional<ExitStatus> exit_status() override {
    if (!ended_) reap(WNOHANG);
    return ended_;
  }

  std::optional<ExitStatus> wait(std::chrono::milliseconds timeout) override {
    if (!exit_status() && pid_fd_ >= 0) {
      pollfd end{.fd = pid_fd_, .events = POLLIN, .revents = 0};
      ::poll(&end, 1, static_cast<int>(timeout.count()));
    }
    return exit_status();
  }

  void terminate() override { signal(SIGTERM); }
  void kill() override { signal(SIGKILL); }

 private:
  // Does not signal a reaped process, because another process may have its number by now.
  void signal(int number) {
    if (!exit_status()) ::kill(pid_, number);
  }

  void reap(int flags) {
    int status = 0;
    const pid_t done = ::waitpid(pid_, &status, flags);
    if (done == pid_) {
      ended_ = WIFSIGNALED(status) ? ExitStatus{.code = 0, .signal = WTERMSIG(status)}
                                   : ExitStatus{.code = WEXITSTATUS(status), .signal = 0};
    } else if (done < 0 && errno == ECHILD) {
      ended_ = ExitStatus{.code = -1, .signal = 0};  // another caller has reaped it
    }
  }

  const pid_t pid_;
  const int pid_fd_;  // readable once the process has ended
  std::optional<ExitStatus> ended_;
};

std::vector<std::string> environment(const std::map<std::string, std::string>& more) {
  std::vector<std::string> result;
  for (char** entry = ::environ; *entry != nullptr; ++entry) {
    const std::string_view line(*entry);
    if (!more.contains(std::string(line.substr(0, line.find('='))))) result.emplace_back(line);
  }
  for (const auto& [name, value] : more) result.emplace_back(name).append("=").append(value);
  return result;
}

std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> result;
  for (std::string& text : texts) result.push_back(text.data());
  result.push_back(nullptr);
  return result;
}

// Runs in the child between fork and exec, where only some calls are safe. Returns errno's value if exec fails.
int become(const ProcessOptions& options, int output, int error, pid_t parent, char* const* argv, char* const* env) {
  const bool is_shown = options.terminal != ProcessOptions::Terminal::none;
  if (!is_shown) ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, options.is_killed_with_parent ? SIGKILL : SIGTERM);
  if (::getppid() != parent) ::_exit(1);  // the parent died before the line above
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  const char* const directory = options.working_directory.c_str();
  if (*directory != '\0' && ::chdir(directory) != 0) return errno;
  if (options.terminal != ProcessOptions::Terminal::shared) {
    const int nothing = ::open("/dev/null", O_RDONLY);
    if (nothing < 0 || ::dup2(nothing, STDIN_FILENO) < 0) return errno;
  }
  if (::dup2(output, STDOUT_FILENO) < 0) return errno;
  if (!is_shown && ::dup2(error, STDERR_FILENO) < 0) return errno;
  ::execvpe(argv[0], argv, env);
  return errno;
}

}  // namespace

Result<std::unique_ptr<Process>> PosixProcessRunner::start(const ProcessOptions& options) {
  ENSURE(!options.argv.empty());
  std::vector<std::string> arguments = options.argv;
  std::vector<std::string> env_texts = environment(options.env);
  const std::vector<char*> argv = pointers(arguments);
  const std::vector<char*> env = pointers(env_texts);
  const Descriptor output(open_output(options.output_path));
  if (output.get() < 0) return system_error(errno, "open", options.output_path);
  const Descriptor error(options.error_path.empty() ? -1 : open_output(options.error_path));
  if (error.get() < 0 && !options.error_path.empty()) return system_error(errno, "open", options.error_path);
  int told[2];  // the child writes errno's value when it cannot become the program; exec closes it
  if (::pipe2(told, O_CLOEXEC) != 0) return system_error(errno, "pipe for", arguments[0]);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) {
    const int failure =
        become(options, output.get(), error.get() < 0 ? output.get() : error.get(), parent, argv.data(), env.data());
    [[maybe_unused]] const ssize_t written = ::write(told[1], &failure, sizeof failure);
    ::_exit(127);
  }
  const int fork_failure = errno;
  ::close(told[1]);
  int failure = 0;
  ssize_t read = 0;
  if (pid > 0) {
    do read = ::read(told[0], &failure, sizeof failure);
    while (read < 0 && errno == EINTR);
  }
  ::close(told[0]);
  if (pid < 0) return system_error(fork_failure, "start", arguments[0]);
  if (read == static_cast<ssize_t>(sizeof failure)) {
    ::waitpid(pid, nullptr, 0);
    return system_error(failure, "start", arguments[0]);
  }
  const int pid_fd = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
  return std::unique_ptr<Process>(std::make_unique<PosixProcess>(pid, pid_fd));
}

void hold_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    // Gets the lowest free number, which is that of the stream.
    if (::fcntl(stream, F_GETFD) == -1) ::open("/dev/null", O_RDONLY);
  }
}

}  // namespace millrace::io::posix
