#include "broker/rpc/witness_transport.h"

#include <utility>

#include "broker/rpc/witness.pb.h"

namespace millrace::rpc {

using control::Testimony;

// One stream, at either end.
struct GrpcWitnessTransport::Exchange final : ByteStreamEvents {
  Exchange(GrpcWitnessTransport& of, uint64_t as, control::TestimonyDone asker)
      : transport(of), number(as), done(std::move(asker)) {}

  void on_frame(Bytes frame) override {
    if (!done) {
      if (!std::exchange(has_question, true)) transport.serve(number, frame);
      return;
    }
    v1::WitnessAnswer answer;
    if (!answer.ParseFromArray(frame.data(), static_cast<int>(frame.size())) || !answer.has_tried()) {
      return transport.end(number, Testimony::unknown);
    }
    transport.end(number, answer.was_refused() ? Testimony::refused : Testimony::accepted);
  }
  void on_closed(const Error& why) override {
    transport.end(number, why.code == Errc::unsupported_version ? Testimony::unknown : Testimony::no_answer);
  }

  GrpcWitnessTransport& transport;
  const uint64_t number;
  control::TestimonyDone done;  // empty at the witness
  std::unique_ptr<ByteStream> stream;
  bool has_question = false;
};

GrpcWitnessTransport::GrpcWitnessTransport(Channels& channels, io::EventLoop& loop, Testify testify)
    : channels_(channels), loop_(loop), testify_(std::move(testify)) {}

GrpcWitnessTransport::~GrpcWitnessTransport() = default;

void GrpcWitnessTransport::stop() {
  stopped_ = true;
  exchanges_.clear();
}

GrpcWitnessTransport::Exchange& GrpcWitnessTransport::begin(Duration timeout, control::TestimonyDone done) {
  const uint64_t number = ++last_number_;
  loop_.run_after(timeout, [this, number] { end(number, Testimony::no_answer); });
  return *(exchanges_[number] = std::make_unique<Exchange>(*this, number, std::move(done)));
}

void GrpcWitnessTransport::end(uint64_t number, Testimony testimony) {
  const auto ended = exchanges_.extract(number);
  if (ended && ended.mapped()->done) ended.mapped()->done(testimony);
}

void GrpcWitnessTransport::ask(BrokerId witness, metadata::BrokerGone suspect, Duration timeout,
                               control::TestimonyDone done) {
  loop_.post([this, witness, suspect, timeout, done = std::move(done)]() mutable {
    if (stopped_) return;
    v1::WitnessQuestion question;
    question.set_broker(suspect.id.value());
    question.set_epoch(suspect.epoch);
    Exchange& exchange = begin(timeout, std::move(done));
    exchange.stream = channels_.open_stream(witness, Purpose::quorum, kMethod, loop_, exchange);
    exchange.stream->send({.head = question.SerializeAsString(), .tail = {}});
  });
}

ByteStreamEvents* GrpcWitnessTransport::accept(std::unique_ptr<ByteStream> stream, const Identity&) {
  if (stopped_ || exchanges_.size() >= kExchangesMax) return nullptr;
  Exchange& exchange = begin(kIncomingTimeMax, nullptr);
  exchange.stream = std::move(stream);
  return &exchange;
}

// The asker closes the stream once it has the answer.
void GrpcWitnessTransport::serve(uint64_t number, const Bytes& frame) {
  v1::WitnessQuestion question;
  if (!question.ParseFromArray(frame.data(), static_cast<int>(frame.size()))) return end(number, Testimony::unknown);
  testify_({.id = BrokerId{question.broker()}, .epoch = question.epoch()}, [this, number](Testimony testimony) {
    loop_.post([this, number, testimony] {
      const auto found = exchanges_.find(number);
      if (found == exchanges_.end()) return;
      v1::WitnessAnswer answer;
      answer.set_has_tried(testimony == Testimony::refused || testimony == Testimony::accepted);
      answer.set_was_refused(testimony == Testimony::refused);
      found->second->stream->send({.head = answer.SerializeAsString(), .tail = {}});
    });
  });
}

}  // namespace millrace::rpc
