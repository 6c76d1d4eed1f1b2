#pragma once

#include <deque>
#include <memory>
#include <optional>

#include <grpcpp/support/byte_buffer.h>

#include "broker/rpc/byte_stream.h"
#include "broker/rpc/queue_event_loop.h"

namespace millrace::rpc {

// The common part of client and server streams in gRPC. Everything runs on the thread of the loop whose queue has the
// call's operations. At most one read and one write are pending. The user's handle owns the pipe, and the pipe owns
// itself from open() until its last operation has ended; only then does the user receive on_closed().
class Pipe : public QueueGuest, public std::enable_shared_from_this<Pipe> {
 public:
  explicit Pipe(QueueEventLoop& loop) : loop_(loop) {}
  virtual ~Pipe() = default;
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  // For the user. close() is allowed after the loop has stopped.
  void use(ByteStreamEvents& events) { events_ = &events; }
  void send(Frame frame);
  void rest(Duration at_most);
  void close();
  size_t unsent_bytes() const { return unsent_; }

 protected:
  // The gRPC operations of the derived class.
  virtual void start_read(grpc::ByteBuffer* into, void* tag) = 0;
  virtual void start_write(const grpc::ByteBuffer& from, void* tag) = 0;
  virtual void cancel() = 0;
  virtual Status may_take_frame() = 0;  // whether this peer may send frames now; an error ends the stream
  virtual void peer_ended() = 0;        // no more frames will come; a server stream must then end the call

  virtual void is_over() {}  // the user may no longer exist

  QueueEventLoop& loop() { return loop_; }
  void open();                    // call before the first operation
  void begin() { ++under_way_; }  // call at the start of each operation
  void ended();                   // call as the last action at the end of each operation
  void end(Error why);            // starts no more operations; the user gets the reason of the first end that has one
  bool is_ending() const { return ending_.has_value(); }
  void tell_admitted() {
    if (events_ != nullptr) events_->on_admitted();
  }
  void read_next();
  void allow_writes();
  void over();  // no operation is pending: reports the end and releases the pipe
  // Sets the reason to report if the only known one is a closed connection.
  void set_outcome(Error outcome) { outcome_ = std::move(outcome); }

 private:
  void abandon() final;
  void write_next();
  void end_rest();
  void forget_written();
  void read_done(bool ok);
  void write_done(bool ok);

  QueueEventLoop& loop_;
  ByteStreamEvents* events_ = nullptr;  // null before use() and after the last event
  std::shared_ptr<Pipe> self_;
  int under_way_ = 0;
  std::optional<Error> ending_;
  Error outcome_{Errc::connection_closed, {}};

  // The read after a frame waits for the next write, or for a timer.
  std::optional<Duration> rest_;
  int ignored_rests_ = 0;
  bool has_replied_ = false;  // to the latest frame
  io::TimerId rest_timer_ = 0;

  grpc::ByteBuffer incoming_;  // for the pending read, and for the pending write
  grpc::ByteBuffer outgoing_;
  std::deque<Frame> queue_;  // bounded by its user through unsent_bytes()
  size_t unsent_ = 0;
  size_t writing_bytes_ = 0;
  bool writing_ = true;  // a write is pending, or writing is not allowed yet
  MemberTag<Pipe> read_done_{*this, &Pipe::read_done};
  MemberTag<Pipe> write_done_{*this, &Pipe::write_done};
};

// The user's handle of a pipe.
class PipeStream final : public ByteStream {
 public:
  explicit PipeStream(std::shared_ptr<Pipe> pipe) : pipe_(std::move(pipe)) {}
  ~PipeStream() override { close(); }
  void send(Frame frame) override { pipe_->send(std::move(frame)); }
  size_t unsent_bytes() const override { return pipe_->unsent_bytes(); }
  void rest(Duration at_most) override { pipe_->rest(at_most); }
  void close() override { pipe_->close(); }

 private:
  std::shared_ptr<Pipe> pipe_;
};

}  // namespace millrace::rpc
