#include <csignal>

#include "tests/sim/cluster.h"
#include "tests/sim/operator_side.h"

#include "broker/app/config/node_config.h"

namespace millrace::sim {
namespace {

class SimProcess final : public io::Process {
 public:
  explicit SimProcess(SimNode& node) : node_(node), start_(node.starts()) {}
  ~SimProcess() override { kill(); }

  int64_t pid() const override { return int64_t{node_.id().value()} * 100'000 + static_cast<int64_t>(start_); }
  std::optional<io::ExitStatus> exit_status() override {
    if (runs()) return std::nullopt;
    return io::ExitStatus{.signal = SIGKILL};
  }
  std::optional<io::ExitStatus> wait(std::chrono::milliseconds /*timeout*/) override { return exit_status(); }
  void terminate() override {
    if (runs()) node_.stop();
  }
  void kill() override {
    if (runs()) node_.crash("killed by its operator");
  }

 private:
  bool runs() const { return node_.is_running() && node_.starts() == start_; }

  SimNode& node_;
  const uint64_t start_;
};

// Reads the arguments like the product's main().
app::ConfigSources sources_of(const std::vector<std::string>& argv) {
  app::ConfigSources sources;
  for (size_t i = 1; i + 1 < argv.size(); i += 2) {
    if (argv[i] == "--config") sources.files.push_back(argv[i + 1]);
    if (argv[i] == "--data-dir") sources.data_dir = argv[i + 1];
    if (argv[i] == "--set") sources.sets.push_back(argv[i + 1]);
  }
  return sources;
}

}  // namespace

Result<std::unique_ptr<io::Process>> SimProcesses::start(const io::ProcessOptions& options) {
  TRY_ASSIGN(const app::NodeConfig config, app::read_node_config(fs_, sources_of(options.argv)));
  SimNode& node = cluster_.node(config.id);
  if (node.is_running()) return Error{Errc::in_use, "the data directory of " + node.name()};
  if (node.is_dark()) return Error{Errc::io, node.name() + " has no power"};
  std::vector<BrokerId> voters;
  for (const auto& [voter, at] : config.voters) voters.push_back(voter);
  node.configure(config.cluster_id, std::move(voters), config.values);
  node.start();
  return std::unique_ptr<io::Process>(std::make_unique<SimProcess>(node));
}

}  // namespace millrace::sim
