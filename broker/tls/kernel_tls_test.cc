#include <fstream>
#include <future>

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/tls/keys_test_support.h"
#include "broker/tls/openssl.h"
#include "broker/tls/tls_stream.h"

namespace millrace::tls {
namespace {

// Builds records as RFC 8446 says, for machines whose kernel has no TLS.
class ImitatedKernel final : public io::Stream {
 public:
  explicit ImitatedKernel(std::unique_ptr<io::Stream> stream) : stream_(std::move(stream)) {}

  bool encrypt_writes(const io::RecordKeys& keys) override {
    key_.assign(keys.key.begin(), keys.key.end());
    std::copy(keys.iv.begin(), keys.iv.end(), iv_.begin());
    sequence_ = keys.sequence;
    return true;
  }
  Result<size_t> write_some(OutputChain& chain) override {
    if (key_.empty()) return stream_->write_some(chain);
    if (record_.empty()) seal(chain.pieces().front());
    while (!record_.empty()) TRY(stream_->write_some(record_));
    chain.remove_front(sealed_);
    return sealed_;
  }
  Result<size_t> read_some(std::span<std::byte> into) override { return stream_->read_some(into); }
  void when_readable(std::function<void()> callback) override { stream_->when_readable(std::move(callback)); }
  void when_writable(std::function<void()> callback) override { stream_->when_writable(std::move(callback)); }
  void close() override { stream_->close(); }
  const io::Endpoint& peer() const override { return stream_->peer(); }
  const io::Endpoint& local() const override { return stream_->local(); }

 private:
  void seal(const OutputChain::Piece& piece) {
    constexpr char kApplicationData = 23;
    constexpr int kTagBytes = 16;
    sealed_ = std::min<size_t>(OutputChain::piece_size(piece), 16 << 10);
    std::string body(sealed_, 0), tag(kTagBytes, 0);
    if (const auto* range = std::get_if<SourceRange>(&piece)) {
      range->source->read_at(range->position, std::as_writable_bytes(std::span(body))).value();
    } else {
      body = as_text(std::get<Bytes>(piece).view().first(sealed_));
    }
    body += kApplicationData;
    const size_t size = body.size() + kTagBytes;
    const std::string header{kApplicationData, 3, 3, static_cast<char>(size >> 8), static_cast<char>(size)};
    std::array nonce = iv_;
    for (size_t i = 0; i < sizeof sequence_; ++i) nonce[11 - i] ^= static_cast<unsigned char>(sequence_ >> (8 * i));
    ++sequence_;
    const Owned<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> cipher(EVP_CIPHER_CTX_new());
    int written = 0;
    EVP_EncryptInit(cipher.get(), key_.size() == 16 ? EVP_aes_128_gcm() : EVP_aes_256_gcm(), key_.data(), nonce.data());
    EVP_EncryptUpdate(cipher.get(), nullptr, &written, octets(header), static_cast<int>(header.size()));
    EVP_EncryptUpdate(cipher.get(), writable_octets(body), &written, octets(body), static_cast<int>(body.size()));
    EVP_EncryptFinal(cipher.get(), writable_octets(tag), &written);
    EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data());
    record_.append(Bytes::copy_of(header + body + tag));
  }

  const std::unique_ptr<io::Stream> stream_;
  std::vector<unsigned char> key_;
  std::array<unsigned char, 12> iv_{};
  uint64_t sequence_ = 0;
  OutputChain record_;
  size_t sealed_ = 0;  // bytes of the caller's chain in record_
};

bool kernel_has_tls() { return std::ifstream("/proc/net/tls_stat").is_open(); }

enum class Kernel : uint8_t { real, imitated };

class KernelTls : public testing::TestWithParam<Kernel> {
 protected:
  void SetUp() override {
    for (size_t i = 0; content_.size() < (8 << 20); ++i) content_ += std::to_string(i) + " ";
    const std::string path = testing::TempDir() + "kernel_tls_" + std::to_string(::getpid());
    std::ofstream(path) << content_;
    file_ = io::posix::PosixFileSystem().open(path, io::OpenMode::read).value();
    ::unlink(path.c_str());
  }
  void TearDown() override {
    on_loop([this](auto done) { server_.reset(), client_.reset(), listener_.reset(), done(); });
  }
  bool can_encrypt() const { return GetParam() == Kernel::imitated || kernel_has_tls(); }

  // Runs `task`, and waits until it calls its argument.
  void on_loop(const std::function<void(std::function<void()>)>& task) {
    const auto done = std::make_shared<std::promise<void>>();
    loop_->post([&, done] { task([done] { done->set_value(); }); });
    ENSURE(done->get_future().wait_for(std::chrono::minutes(1)) == std::future_status::ready);
  }

  void connect(const Rules& rules) {
    const KeyPair root = test_authority("root");
    const auto of_server = Context::for_server({test_keys("server", root, {"server"}), ""}, rules).value();
    const auto of_client = Context::for_client({{}, root.chain}).value();
    SSL_CTX_set_info_callback(of_client->native(),
                              [](const SSL* ssl, int, int) { client_ssl = const_cast<SSL*>(ssl); });
    on_loop([&](auto done) {
      const auto accepted = [&, done](std::unique_ptr<io::Stream> stream) {
        if (GetParam() == Kernel::imitated) stream = std::make_unique<ImitatedKernel>(std::move(stream));
        server_ = TlsStream::accept(*of_server, std::move(stream));
        if (client_) done();
      };
      listener_ = network_
                      .listen(
                          *loop_, {"127.0.0.1", 0}, [this]() -> io::EventLoop& { return *loop_; }, accepted)
                      .value();
      network_.connect(*loop_, listener_->local(), std::chrono::minutes(1), [&, done](auto stream) {
        client_ = TlsStream::connect(*of_client, std::move(stream).value(), "server");
        if (server_) done();
      });
    });
  }

  // Returns what `to` reads before it has all of `sent`, or an error.
  std::string pass(TlsStream& from, TlsStream& to, OutputChain sent) {
    const size_t size = sent.size();
    std::string got;
    int busy = 2;
    std::function<void()> write, read;
    on_loop([&](auto done) {
      write = [&, done] {
        const Result<size_t> result = from.write_some(sent);
        if (!sent.empty() && (result || result.error().code == Errc::would_block)) return from.when_writable(write);
        if (--busy == 0) done();
      };
      read = [&, done] {
        std::array<std::byte, 10'000> buffer;
        Result<size_t> result = to.read_some(buffer);
        for (; result; result = to.read_some(buffer)) got += as_text({buffer.data(), *result});
        if (got.size() < size && result.error().code == Errc::would_block) return to.when_readable(read);
        if (--busy == 0) done();
      };
      write(), read();
    });
    return got;
  }
  static OutputChain text(const std::string& words) {
    OutputChain chain;
    chain.append(Bytes::copy_of(words));
    return chain;
  }
  bool asks() { return pass(*client_, *server_, text("question")) == "question"; }
  bool answers() { return pass(*server_, *client_, text(std::string(40'000, 'a'))) == std::string(40'000, 'a'); }
  bool sends_file() {
    OutputChain chain = text("<");
    chain.append(SourceRange{file_, 3, content_.size() - 3});
    chain.append(text(">"));
    return pass(*server_, *client_, std::move(chain)) == "<" + content_.substr(3) + ">";
  }
  void change_keys_of_client(int kind) {
    on_loop([&](auto done) { SSL_key_update(client_ssl, kind), done(); });
  }

  static inline SSL* client_ssl = nullptr;
  std::unique_ptr<io::posix::EpollEventLoop> loop_ = io::posix::EpollEventLoop::start("test").value();
  io::posix::EpollNetwork network_;
  std::unique_ptr<io::Listener> listener_;
  std::unique_ptr<TlsStream> server_, client_;
  std::string content_;
  std::shared_ptr<const ByteSource> file_;
};

INSTANTIATE_TEST_SUITE_P(kernels, KernelTls, testing::Values(Kernel::real, Kernel::imitated));

TEST_P(KernelTls, a_kernel_that_can_encrypt_takes_over_at_the_first_file) {
  for (const char* suite : {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"}) {
    connect({.cipher_suites = {suite}, .uses_kernel = true});
    ASSERT_TRUE(asks() && answers());
    EXPECT_FALSE(server_->is_encrypted_by_kernel());
    ASSERT_TRUE(sends_file()) << suite;
    EXPECT_EQ(server_->is_encrypted_by_kernel(), can_encrypt());
    EXPECT_TRUE(asks() && answers() && sends_file());
    TearDown();
  }
}

TEST_P(KernelTls, the_broker_encrypts_with_other_versions_and_ciphers_and_unless_it_is_told_otherwise) {
  for (const Rules& rules : {Rules{.has_tls13 = false, .uses_kernel = true}, Rules{},
                             Rules{.cipher_suites = {"TLS_CHACHA20_POLY1305_SHA256"}, .uses_kernel = true}}) {
    connect(rules);
    EXPECT_TRUE(asks() && sends_file());
    EXPECT_FALSE(server_->is_encrypted_by_kernel());
    TearDown();
  }
}

TEST_P(KernelTls, the_kernel_never_gets_keys_that_the_client_has_asked_to_replace) {
  connect({.uses_kernel = true});
  ASSERT_TRUE(asks());
  change_keys_of_client(SSL_KEY_UPDATE_REQUESTED);
  EXPECT_TRUE(asks() && sends_file());
  EXPECT_FALSE(server_->is_encrypted_by_kernel());
}

TEST_P(KernelTls, a_client_may_change_its_own_keys_but_its_connection_ends_if_it_asks_the_kernel_to) {
  if (!can_encrypt()) GTEST_SKIP() << "this kernel has no module tls";
  connect({.uses_kernel = true});
  ASSERT_TRUE(asks() && sends_file());
  change_keys_of_client(SSL_KEY_UPDATE_NOT_REQUESTED);
  EXPECT_TRUE(asks() && answers());
  change_keys_of_client(SSL_KEY_UPDATE_REQUESTED);
  asks();
  EXPECT_FALSE(asks());
}

class KernelTlsAlerts : public KernelTls {};  // the imitation sends no alerts
INSTANTIATE_TEST_SUITE_P(kernels, KernelTlsAlerts, testing::Values(Kernel::real));

TEST_P(KernelTlsAlerts, a_client_is_told_that_the_connection_ends_in_order) {
  connect({.uses_kernel = true});
  ASSERT_TRUE(asks() && sends_file());
  on_loop([this](auto done) { SSL_clear_options(client_ssl, SSL_OP_IGNORE_UNEXPECTED_EOF), server_->close(), done(); });
  EXPECT_FALSE(answers());
  EXPECT_NE(SSL_get_shutdown(client_ssl) & SSL_RECEIVED_SHUTDOWN, 0);
}

}  // namespace
}  // namespace millrace::tls
