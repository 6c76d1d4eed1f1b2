#include "broker/tls/tls_stream.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "broker/base/ensure.h"
#include "broker/tls/openssl.h"
#include "broker/tls/revocation.h"
#include "broker/tls/subject.h"

namespace millrace::tls {
namespace {

constexpr char kHandshakeRecord = 0x16;
constexpr size_t kRecordBytes = 16 << 10, kRecordOverheadMax = 128;
constexpr size_t kUnsentBytesMax = 1 << 20;  // OpenSSL's own answers to a peer that does not read

long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

// Copies the first bytes of the chain.
Status gather(const OutputChain& chain, std::span<std::byte> into) {
  for (const OutputChain::Piece& piece : chain.pieces()) {
    if (into.empty()) break;
    const size_t size = std::min(OutputChain::piece_size(piece), into.size());
    if (const auto* memory = std::get_if<Bytes>(&piece)) {
      std::memcpy(into.data(), memory->data(), size);
    } else {
      const auto& range = std::get<SourceRange>(piece);
      TRY_ASSIGN(const size_t got, range.source->read_at(range.position, into.first(size)));
      if (got != size) return Error{Errc::corrupt, "a log segment ends before the range that was to be sent"};
    }
    into = into.subspan(size);
  }
  return ok();
}

}  // namespace

TlsStream::TlsStream(const Context& context, std::unique_ptr<io::Stream> stream)
    : stream_(std::move(stream)), ssl_(SSL_new(context.native())) {
  static BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "io::Stream");
    BIO_meth_set_read_ex(method, give_input);
    BIO_meth_set_write_ex(method, take_output);
    BIO_meth_set_ctrl(method, control);
    return method;
  }();
  BIO* const bio = BIO_new(kMethod);
  ENSURE(ssl_ != nullptr && bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_msg_callback(ssl_, note_message);
  SSL_set_msg_callback_arg(ssl_, this);
}

void TlsStream::note_message(int is_sent, int, int type, const void* message, size_t size, SSL*, void* self) {
  TlsStream& stream = *static_cast<TlsStream*>(self);
  if (is_sent != 0 && type == SSL3_RT_HEADER && stream.for_kernel_) stream.for_kernel_->count_record();
  const auto* const bytes = static_cast<const unsigned char*>(message);
  if (is_sent != 0 || type != SSL3_RT_HANDSHAKE || size == 0 || bytes[0] != SSL3_MT_KEY_UPDATE) return;
  ++stream.key_updates_;
  if (bytes[size - 1] != SSL_KEY_UPDATE_REQUESTED) return;
  stream.for_kernel_.reset();
  if (stream.is_encrypted_by_kernel_) {
    stream.failure_ = Error{Errc::connection_closed, "TLS: the peer asks for new keys, which the kernel cannot take"};
  }
}

void TlsStream::note_secret(const SSL* ssl, const char* line) {
  auto& self = *static_cast<TlsStream*>(BIO_get_data(SSL_get_rbio(ssl)));
  if (std::unique_ptr<SendingState> state = SendingState::of_server(line)) self.for_kernel_ = std::move(state);
}

TlsStream::~TlsStream() {
  if (*is_open_) *is_open_ = false;  // no write once closed, because the loop may be reading it
  SSL_free(ssl_);
}

std::unique_ptr<TlsStream> TlsStream::accept(const Context& context, std::unique_ptr<io::Stream> stream) {
  auto made = std::make_unique<TlsStream>(context, std::move(stream));
  SSL_set_accept_state(made->ssl_);
  return made;
}

std::unique_ptr<TlsStream> TlsStream::connect(const Context& context, std::unique_ptr<io::Stream> stream,
                                              const std::string& host) {
  auto made = std::make_unique<TlsStream>(context, std::move(stream));
  SSL_set_connect_state(made->ssl_);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(made->ssl_), host.c_str()) != 1) {
    const bool is_named = !host.empty() && SSL_set1_host(made->ssl_, host.c_str()) == 1 &&
                          SSL_set_tlsext_host_name(made->ssl_, host.c_str()) == 1;
    if (!is_named) made->failure_ = Error{Errc::permission_denied, "TLS: '" + host + "' is not a host name"};
  }
  return made;
}

std::optional<std::string> TlsStream::peer_subject() const {
  const X509* const certificate = is_established_ ? SSL_get0_peer_certificate(ssl_) : nullptr;
  if (certificate == nullptr) return std::nullopt;
  return name_text(*X509_get_subject_name(certificate));
}

Status TlsStream::check_client(const Context& context) const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_);
  if (certificate == nullptr) return ok();
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.native()), certificate,
                                    SSL_get_peer_cert_chain(ssl_)) != 1) {
    return Error{Errc::permission_denied, "TLS: " + last_reason()};
  }
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  const bool is_trusted = verify_unrevoked(*check);
  ERR_clear_error();
  if (is_trusted) return ok();
  return Error{Errc::permission_denied,
               "the certificate of " + name_text(*X509_get_subject_name(certificate)) +
                   " is no longer trusted: " + X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()))};
}

int TlsStream::give_input(BIO* bio, char* into, size_t size, size_t* given) {
  auto& self = *static_cast<TlsStream*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (self.key_updates_ > kKeyUpdatesMax) {
    self.input_error_ = Error{Errc::permission_denied, "TLS: the peer changes its keys too often"};
    return 0;
  }
  if (size == 0) return 0;
  const Result<size_t> got = self.input_left_ == 0
                                 ? Result<size_t>(Errc::would_block)
                                 : self.stream_->read_some({reinterpret_cast<std::byte*>(into), size});
  if (got) {
    *given = *got;
    // A client that has given up while it waited for its turn must not cost a handshake, or the others give up too.
    const bool is_hello = !self.first_byte_ && into[0] == kHandshakeRecord && SSL_is_server(self.ssl_) == 1;
    while (is_hello && *given < size) {
      const Result<size_t> more = self.stream_->read_some({reinterpret_cast<std::byte*>(into) + *given, size - *given});
      if (!more && more.error().code == Errc::would_block) break;
      if (!more) {
        self.input_error_ = more.error();
        return 0;
      }
      *given += *more;
    }
    if (!self.first_byte_) self.first_byte_ = into[0];
    self.input_left_ -= std::min(self.input_left_, *given);
    return 1;
  }
  if (got.error().code == Errc::would_block) {
    BIO_set_retry_read(bio);
  } else {
    self.input_error_ = got.error();
  }
  return 0;
}

// Takes everything, so that OpenSSL never has to repeat a write.
int TlsStream::take_output(BIO* bio, const char* from, size_t size, size_t* taken) {
  auto& self = *static_cast<TlsStream*>(BIO_get_data(bio));
  if (self.output_.size() > kUnsentBytesMax) return 0;
  *taken = size;
  if (self.is_encrypted_by_kernel_) return 1;  // an alert, whose sequence number the kernel has used
  if (self.block_filled_ + size > self.block_.size()) {
    self.seal_output();
    self.block_ = Bytes::uninitialized(std::max(size, std::exchange(self.block_bytes_, 0)));
  }
  if (size != 0) std::memcpy(self.block_.mutable_data() + self.block_filled_, from, size);
  self.block_filled_ += size;
  return 1;
}

void TlsStream::seal_output() { output_.append(std::exchange(block_, {}).slice(0, std::exchange(block_filled_, 0))); }

Status TlsStream::flush() {
  if (block_filled_ != 0) seal_output();
  while (!output_.empty()) {
    const Result<size_t> sent = stream_->write_some(output_);
    if (sent) continue;
    if (sent.error().code == Errc::would_block) await_room();
    return sent.error();
  }
  return ok();
}

// Explains a call of OpenSSL that has not succeeded.
Error TlsStream::outcome_of(int result) {
  const int kind = SSL_get_error(ssl_, result);
  if (kind == SSL_ERROR_WANT_READ) return failure_.value_or(Error{Errc::would_block, {}});
  if (input_error_ || kind == SSL_ERROR_ZERO_RETURN) {
    ERR_clear_error();
    return *(failure_ = input_error_.value_or(Error{Errc::connection_closed, peer().to_string()}));
  }
  std::string why = last_reason();
  if (const long verdict = SSL_get_verify_result(ssl_); verdict != X509_V_OK) {
    why = std::string("the peer's certificate is refused: ") + X509_verify_cert_error_string(verdict);
  } else if (SSL_is_server(ssl_) == 1 && first_byte_ != kHandshakeRecord) {
    why = "the client sends plain text to a port with TLS: set its security.protocol to SSL or SASL_SSL";
  } else if (why.find(" alert ") != std::string::npos) {
    why = "the peer refuses the connection: " + why;
  }
  return *(failure_ = Error{Errc::permission_denied, "TLS: " + why});
}

Status TlsStream::shake_hands() {
  if (failure_) return *failure_;
  input_left_ = kInputPerReadMax;
  if (is_established_) return ok();
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_);
  is_established_ = result == 1;
  Status outcome = is_established_ ? ok() : outcome_of(result);
  (void)flush();  // also an alert that tells the peer the reason. The next read finds a broken connection
  return outcome;
}

Result<size_t> TlsStream::read_some(std::span<std::byte> into) {
  TRY(shake_hands());
  size_t total = 0;
  ERR_clear_error();
  // Without pending input, a further call would only learn that the socket is empty, and allocate a buffer for that.
  do {
    size_t got = 0;
    const int result = SSL_read_ex(ssl_, into.data() + total, into.size() - total, &got);
    if (result != 1) {
      const Error why = outcome_of(result);
      (void)flush();
      return total == 0 ? Result<size_t>(why) : total;
    }
    total += got;
  } while (total < into.size() && SSL_has_pending(ssl_) == 1);
  return total;
}

Status TlsStream::encrypt(const OutputChain& chain) {
  // Allocated at a thread's first write. Pieces are joined, because each call of OpenSSL ends a record.
  thread_local const auto kPlain = std::make_unique_for_overwrite<std::byte[]>(kBatchBytes);
  const size_t size = std::min(chain.size(), kBatchBytes);
  TRY(gather(chain, {kPlain.get(), size}));
  block_bytes_ = size + (size / kRecordBytes + 1) * kRecordOverheadMax;
  ERR_clear_error();
  const int result = SSL_write_ex(ssl_, kPlain.get(), size, &encrypted_);
  return result == 1 ? ok() : outcome_of(result);
}

// Short replies are cheaper in OpenSSL, so the connections of producers stay there.
void TlsStream::offer_to_kernel(const OutputChain& chain) {
  const bool has_file = chain.size() > chain.memory_size();
  if (!has_file || encrypted_ != 0 || block_filled_ != 0 || !output_.empty()) return;
  is_encrypted_by_kernel_ = std::exchange(for_kernel_, nullptr)->hand_to(*stream_, *ssl_);
}

Result<size_t> TlsStream::write_some(OutputChain& chain) {
  TRY(shake_hands());
  if (for_kernel_) offer_to_kernel(chain);
  if (is_encrypted_by_kernel_) return stream_->write_some(chain);
  if (encrypted_ == 0) TRY(encrypt(chain));
  TRY(flush());
  chain.remove_front(encrypted_);
  return std::exchange(encrypted_, 0);
}

void TlsStream::when_readable(std::function<void()> callback) {
  ENSURE(!on_readable_);
  on_readable_ = std::move(callback);
  await_input();
}

void TlsStream::when_writable(std::function<void()> callback) {
  ENSURE(!on_writable_);
  on_writable_ = std::move(callback);
  is_established_ ? await_room() : await_input();
}

// The callbacks need no owner, because the stream below ends with this one.
void TlsStream::await_input() {
  if (!*is_open_ || std::exchange(awaits_input_, true)) return;
  stream_->when_readable([this] {
    awaits_input_ = false;
    call_back(true);
  });
}

void TlsStream::await_room() {
  if (!*is_open_ || std::exchange(awaits_room_, true)) return;
  stream_->when_writable([this] {
    awaits_room_ = false;
    const Status flushed = flush();
    if (flushed || flushed.error().code != Errc::would_block) call_back(false);
  });
}

void TlsStream::call_back(bool has_input) {
  const std::shared_ptr<bool> is_open = is_open_;
  const bool may_write = !has_input || !awaits_room_;  // a write may have waited for the handshake
  if (has_input && on_readable_) std::exchange(on_readable_, nullptr)();
  if (*is_open && may_write && on_writable_) std::exchange(on_writable_, nullptr)();
}

void TlsStream::close() {
  if (!std::exchange(*is_open_, false)) return;
  const std::pair dropped(std::exchange(on_readable_, nullptr), std::exchange(on_writable_, nullptr));
  if (is_established_ && !failure_) {
    SSL_shutdown(ssl_);
    ERR_clear_error();
    (void)flush();
  }
  // With unread input, TCP would discard the alert.
  std::array<std::byte, 4096> waste;
  for (int turn = 0; turn < 16 && failure_ && stream_->read_some(waste); ++turn) {
  }
  failure_ = Error{Errc::connection_closed, {}};
  stream_->close();
}

}  // namespace millrace::tls
