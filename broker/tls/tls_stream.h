#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/io/network.h"
#include "broker/tls/context.h"
#include "broker/tls/sending_state.h"

struct ssl_st;
struct bio_st;

namespace millrace::tls {

// TLS on another stream. The first reads or writes perform the handshake. Besides the errors of any Stream, both fail
// with permission_denied if TLS fails; the context is the reason for a log.
//
// write_some() removes bytes from its chain only once the socket has taken their records. So the caller must pass the
// same chain again after would_block, and may only append to it. An idle connection holds no buffer.
//
// With Rules::uses_kernel, a server asks the stream below to encrypt once it has a file range to send. OpenSSL then
// only reads. Most kernels cannot change their keys, so such a connection ends if its peer asks for new ones.
class TlsStream final : public io::Stream {
 public:
  static constexpr size_t kBatchBytes = 128 << 10;     // encrypted at once, and sent with one system call
  static constexpr size_t kInputPerReadMax = 1 << 20;  // ends a read in which the peer sends no data of the application
  static constexpr int kKeyUpdatesMax =
      256;  // of the peer. Each costs far more than its few bytes; Java sends one per 128 GiB

  static std::unique_ptr<TlsStream> accept(const Context& context, std::unique_ptr<io::Stream> stream);
  // The server's certificate must name `host`.
  static std::unique_ptr<TlsStream> connect(const Context& context, std::unique_ptr<io::Stream> stream,
                                            const std::string& host);
  TlsStream(const Context& context, std::unique_ptr<io::Stream> stream);
  ~TlsStream() override;
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // OpenSSL's callback for the key log, which is its only interface to the secrets of a connection.
  static void note_secret(const ssl_st* ssl, const char* line);

  bool is_encrypted_by_kernel() const { return is_encrypted_by_kernel_; }
  bool has_received() const { return first_byte_.has_value(); }
  bool is_established() const { return is_established_; }
  // The subject of the peer's verified certificate (subject.h). Nothing without one, or before the handshake has ended.
  std::optional<std::string> peer_subject() const;
  // Checks the client's certificate, if it has shown one, against another context. Ignores dates. Error:
  // permission_denied.
  Status check_client(const Context& context) const;

  Result<size_t> read_some(std::span<std::byte> into) override;
  Result<size_t> write_some(OutputChain& chain) override;
  void when_readable(std::function<void()> callback) override;
  void when_writable(std::function<void()> callback) override;
  void close() override;
  const io::Endpoint& peer() const override { return stream_->peer(); }
  const io::Endpoint& local() const override { return stream_->local(); }

 private:
  static int give_input(bio_st* bio, char* into, size_t size, size_t* given);
  static int take_output(bio_st* bio, const char* from, size_t size, size_t* taken);
  static void note_message(int is_sent, int version, int type, const void* message, size_t size, ssl_st* ssl,
                           void* self);
  Status shake_hands();
  Error outcome_of(int result);
  Status encrypt(const OutputChain& chain);
  Status flush();
  void offer_to_kernel(const OutputChain& chain);
  void seal_output();
  void await_input();
  void await_room();
  void call_back(bool has_input);

  const std::unique_ptr<io::Stream> stream_;
  ssl_st* const ssl_;
  bool is_established_ = false;
  std::optional<Error> failure_;  // repeated for every later call

  std::optional<char> first_byte_;
  size_t input_left_ = 0;  // for the current call
  std::optional<Error> input_error_;
  int key_updates_ = 0;

  Bytes block_;  // records that are being collected
  size_t block_filled_ = 0;
  size_t block_bytes_ = 0;  // size of the next block, at least
  OutputChain output_;      // complete blocks that the socket has not taken
  size_t encrypted_ = 0;    // bytes of the caller's chain whose records are in output_

  std::unique_ptr<SendingState> for_kernel_;  // while the kernel may still take over
  bool is_encrypted_by_kernel_ = false;

  std::function<void()> on_readable_, on_writable_;
  bool awaits_input_ = false, awaits_room_ = false;
  const std::shared_ptr<bool> is_open_ = std::make_shared<bool>(true);  // a callback may destroy this stream
};

}  // namespace millrace::tls
