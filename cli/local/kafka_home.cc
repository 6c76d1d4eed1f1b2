#include "cli/local/kafka_home.h"

#include <array>
#include <chrono>
#include <cstdlib>
#include <utility>
#include <vector>

#include <unistd.h>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/io/posix/posix_process.h"
#include "broker/io/posix/run_program.h"

namespace millrace::cli {

namespace {

constexpr int kJavaVersionMin = 17;
constexpr std::chrono::seconds kJavaWaitMax{30};
constexpr size_t kJavaOutputBytesMax = size_t{1} << 16;

// Returns "" if the directory has the jars of a worker.
std::string kafka_home_problem(io::FileSystem& fs, const std::string& directory) {
  constexpr std::string_view kRuntime = "connect-runtime-";
  const Result<bool> exists = fs.exists(directory);
  if (exists && !*exists) return "does not exist";
  if (!fs.list(directory)) return "is not a directory that you can read";
  const Result<std::vector<io::DirectoryEntry>> jars = fs.list(io::join_path(directory, "libs"));
  if (!jars) return "has no readable folder libs";
  for (const io::DirectoryEntry& jar : *jars) {
    if (!jar.name.starts_with(kRuntime) || !jar.name.ends_with(".jar")) continue;
    std::string_view version = std::string_view(jar.name).substr(kRuntime.size());
    const int first = take_number<int>(version).value_or(0);
    const int second = millrace::leading_number<int>(trim_start(version, ".")).value_or(0);
    return std::pair(first, second) >= std::pair(4, 2) ? "" : "has libs/" + jar.name + ", which is too old";
  }
  return "has no libs/connect-runtime-VERSION.jar";
}

// Returns "" if the program can run a worker.
std::string java_problem(const std::string& java) {
  io::posix::PosixProcessRunner runner;
  const Result<std::string> output =
      io::posix::output_of(runner, {.argv = {java, "--version"}}, kJavaWaitMax, kJavaOutputBytesMax);
  if (!output) {
    const Error& error = output.error();
    if (error.code == Errc::not_found) return "was not found";
    if (error.context.find("Unrecognized option: --version") != std::string::npos) return "is Java 8 or older";
    return "does not run (" + error.context + ")";
  }
  for (const std::string_view line : split(*output, '\n')) {  // Warnings may come before "openjdk 17.0.15 2025-04-15".
    if (!line.starts_with("openjdk ") && !line.starts_with("java ")) continue;
    const int version = millrace::leading_number<int>(line.substr(line.find(' ') + 1)).value_or(kJavaVersionMin);
    if (version < kJavaVersionMin) return "is Java " + std::to_string(version);
  }
  return "";
}

}  // namespace

Result<std::string> absolute_path(const std::string& path) {
  if (path.starts_with('/')) return path;
  std::array<char, 4096> here;
  if (::getcwd(here.data(), here.size()) == nullptr) return Error{Errc::io, "the working directory"};
  return io::join_path(here.data(), path);
}

Result<KafkaHome> find_kafka_home(io::FileSystem& fs, const std::string& given) {
  KafkaHome home;
  TRY_ASSIGN(home.directory, absolute_path(given));
  if (const std::string problem = kafka_home_problem(fs, home.directory); !problem.empty()) {
    return Error{Errc::invalid_argument, "--kafka-home " + given + " " + problem +
                                             "; unpack a binary release of Apache Kafka 4.2 or later, and name the "
                                             "directory that contains its bin and libs"};
  }
  if (home.directory.find_first_of(":,") != std::string::npos) {
    return Error{Errc::invalid_argument, "--kafka-home " + home.directory +
                                             " contains a colon or a comma, which separate paths for Kafka Connect; "
                                             "rename the directory, or use a symbolic link"};
  }
  std::string source = " on PATH ";
  if (const char* const java_home = std::getenv("JAVA_HOME"); java_home != nullptr && *java_home != 0) {
    TRY_ASSIGN(home.java, absolute_path(io::join_path(java_home, "bin/java")));
    source = " from JAVA_HOME ";
  }
  if (const std::string problem = java_problem(home.java); !problem.empty()) {
    return Error{Errc::invalid_argument, "Kafka Connect needs Java " + std::to_string(kJavaVersionMin) +
                                             " or later, but " + home.java + source + problem +
                                             "; install Java, or set JAVA_HOME to its directory"};
  }
  return home;
}

}  // namespace millrace::cli
