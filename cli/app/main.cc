#include <cstdlib>
#include <iostream>
#include <optional>
#include <string_view>
#include <variant>

#include <unistd.h>

#include "broker/io/posix/kernel_random.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/posix_process.h"
#include "broker/io/posix/real_clock.h"
#include "cli/app/command_line.h"
#include "cli/session/session.h"
#include "operator/admin/grpc_cluster_admin.h"
#include "operator/app/operator_process.h"

int main(int argc, char** argv) {
  using namespace millrace;
  io::posix::hold_standard_streams();
  // One binary with two names serves as the command and the operator. They share most of the code.
  if (std::string_view(argv[0]).ends_with("millrace-operator")) return app::operator_main(argc, argv);
  const std::variant<cli::CommandLine, int> parsed = cli::parse_command_line(argc, argv, std::cout, std::cerr);
  if (const int* code = std::get_if<int>(&parsed)) return cli::after_output(std::cout, std::cerr, *code);
  const auto& line = std::get<cli::CommandLine>(parsed);
  std::optional<app::Signals> signals;
  if (!line.cluster.run && line.connectors.run == nullptr) signals.emplace();  // before any thread starts
  io::posix::PosixFileSystem fs;
  io::posix::RealClock clock;
  io::posix::KernelRandom random;
  admin::GrpcClusterAdminConnector brokers;
  cli::World world{.out = std::cout,
                   .err = std::cerr,
                   .is_terminal = ::isatty(STDOUT_FILENO) == 1,
                   .fs = fs,
                   .clock = clock,
                   .random = random,
                   .brokers = brokers};
  if (line.cluster.run) std::_Exit(cli::run(world, line.cluster));
  if (line.connectors.run != nullptr) return cli::after_output(std::cout, std::cerr, cli::run(world, line.connectors));
  const int code = line.local.run != nullptr ? line.local.run(world, line.local, *signals)
                                             : line.objects.run(world, line.objects, *signals);
  return cli::after_output(std::cout, std::cerr, code);
}
