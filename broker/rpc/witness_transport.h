#pragma once

#include <functional>
#include <map>
#include <memory>

#include "broker/control/witnesses.h"
#include "broker/rpc/channels.h"

namespace millrace::rpc {

// Asks witnesses, and receives the questions of other brokers. It uses the quorum's connections, which a controller
// already has to every broker. Register it with the RpcServer under kMethod. Outlives the server and the loop's thread.
class GrpcWitnessTransport final : public control::WitnessChannel, public ByteStreamAcceptor {
 public:
  static constexpr const char* kMethod = "/millrace.rpc.v1.Witness/Ask";
  static constexpr size_t kExchangesMax = 256;  // further questions of other brokers are refused
  static constexpr std::chrono::seconds kIncomingTimeMax{2};

  // Called on the loop; may answer on any thread.
  using Testify = std::function<void(metadata::BrokerGone, control::TestimonyDone)>;

  GrpcWitnessTransport(Channels& channels, io::EventLoop& loop, Testify testify);
  ~GrpcWitnessTransport() override;

  void ask(BrokerId witness, metadata::BrokerGone suspect, Duration timeout, control::TestimonyDone done) override;
  void stop();  // ends all streams; call on the loop

  io::EventLoop& loop_for_stream() override { return loop_; }
  ByteStreamEvents* accept(std::unique_ptr<ByteStream> stream, const Identity& caller) override;

 private:
  struct Exchange;
  Exchange& begin(Duration timeout, control::TestimonyDone done);
  void end(uint64_t number, control::Testimony testimony);
  void serve(uint64_t number, const Bytes& frame);

  Channels& channels_;
  io::EventLoop& loop_;
  const Testify testify_;
  bool stopped_ = false;
  uint64_t last_number_ = 0;
  std::map<uint64_t, std::unique_ptr<Exchange>> exchanges_;
};

}  // namespace millrace::rpc
