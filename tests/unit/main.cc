// The main() of all unit test programs. It keeps the newest log lines of a test, and prints them only if the test fails
// or ends the process. So the output of thousands of tests contains only what a reader needs.
#include <csignal>
#include <deque>
#include <iostream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/base/logger.h"
#include "broker/base/mutex.h"

namespace millrace {
namespace {

constexpr size_t kLinesMax = 200;

Mutex g_mutex;  // locked after the logger's mutex
std::deque<std::string>& g_lines GUARDED_BY(g_mutex) =
    *new std::deque<std::string>;  // never destroyed, because threads that outlive main still log

void keep(std::string_view line) {
  MutexLock lock(g_mutex);
  if (g_lines.size() == kLinesMax) g_lines.pop_front();
  g_lines.emplace_back(line);
}

void print_and_forget() {
  MutexLock lock(g_mutex);
  for (const std::string& line : g_lines) std::cerr << "  " << line << '\n';
  g_lines.clear();
}

class LogOfFailures : public testing::EmptyTestEventListener {
  void OnTestStart(const testing::TestInfo& /*test*/) override {
    Logger::redirect(keep);
    MutexLock lock(g_mutex);
    g_lines.clear();
  }
  void OnTestEnd(const testing::TestInfo& test) override {
    if (test.result()->Failed()) print_and_forget();
    for (int i = 0; i < test.result()->total_part_count(); ++i) {  // tests/report.py reads these lines
      const testing::TestPartResult& part = test.result()->GetTestPartResult(i);
      if (part.skipped()) std::cout << "SKIPPED: " << part.message() << " (" << test.name() << ")\n";
    }
  }
};

void print_and_die(int signal) {
  // Not safe in a signal handler, but the process is lost anyway and its last log lines may tell why.
  print_and_forget();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

}  // namespace
}  // namespace millrace

int main(int argc, char** argv) {
  GTEST_FLAG_SET(brief, true);
  testing::InitGoogleMock(&argc, argv);
  testing::UnitTest::GetInstance()->listeners().Append(new millrace::LogOfFailures);
  std::signal(SIGABRT, millrace::print_and_die);
  return RUN_ALL_TESTS();
}
