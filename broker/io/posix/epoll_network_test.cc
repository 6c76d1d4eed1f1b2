#include "broker/io/posix/epoll_network.h"

#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/socket_address.h"

namespace millrace::io::posix {
namespace {

using std::chrono::milliseconds;

class EpollNetworkTest : public testing::Test {
 protected:
  void SetUp() override {
    loop_ = EpollEventLoop::start("test").value();
    client_loop_ = EpollEventLoop::start("client").value();
    listener_ = network_
                    .listen(
                        *loop_, {"127.0.0.1", 0}, [this]() -> EventLoop& { return *loop_; },
                        [this](std::unique_ptr<Stream> stream) { accepted_.set_value(std::move(stream)); })
                    .value();
  }
  void TearDown() override {
    on(*loop_, [this] { server_.reset(), listener_.reset(); });
    on(*client_loop_, [this] { client_.reset(); });
  }
  static void on(EventLoop& loop, std::function<void()> task) {
    std::promise<void> done;
    loop.post([&] { task(), done.set_value(); });
    done.get_future().get();
  }
  Result<std::unique_ptr<Stream>> connect_to(const Endpoint& to) {
    std::promise<Result<std::unique_ptr<Stream>>> connected;
    network_.connect(*client_loop_, to, milliseconds(5000),
                     [&](Result<std::unique_ptr<Stream>> stream) { connected.set_value(std::move(stream)); });
    return connected.get_future().get();
  }
  void connect() {
    client_ = connect_to(listener_->local()).value();
    server_ = accepted_.get_future().get();
  }
  void send(Stream& stream, std::shared_ptr<OutputChain> chain) {
    const Result<size_t> sent = stream.write_some(*chain);
    if (!sent && sent.error().code != Errc::would_block) return;
    if (!chain->empty()) stream.when_writable([this, &stream, chain] { send(stream, chain); });
  }
  // Reads everything up to the peer's end.
  std::string receive_all(EventLoop& loop, Stream& stream) {
    std::string all;
    std::promise<void> ended;
    std::function<void()> more = [&] {
      std::array<std::byte, 10'000> buffer;
      for (;;) {
        const Result<size_t> got = stream.read_some(buffer);
        if (got) {
          all += as_text({buffer.data(), *got});
          continue;
        }
        if (got.error().code != Errc::would_block) return ended.set_value();
        return stream.when_readable(more);
      }
    };
    loop.post(more);
    ended.get_future().get();
    return all;
  }

  EpollNetwork network_;
  std::unique_ptr<EpollEventLoop> loop_;
  std::unique_ptr<EpollEventLoop> client_loop_;
  std::unique_ptr<Listener> listener_;
  std::promise<std::unique_ptr<Stream>> accepted_;
  std::unique_ptr<Stream> server_;
  std::unique_ptr<Stream> client_;
};

TEST_F(EpollNetworkTest, memory_and_file_ranges_arrive_in_order) {
  connect();
  PosixFileSystem fs;
  const std::string path = testing::TempDir() + "/epoll_network_test." + std::to_string(::getpid());
  std::shared_ptr<File> file = fs.open(path, OpenMode::create).value();
  std::string content;
  for (int i = 0; content.size() < 3'000'000; ++i) content += std::to_string(i) + ",";
  const BytesView view = as_bytes(content);
  ASSERT_TRUE(file->write_at(0, {&view, 1}));
  auto chain = std::make_shared<OutputChain>();
  std::string expected;
  for (size_t i = 0; i < 200; ++i) {
    chain->append(Bytes::copy_of("piece " + std::to_string(i) + ":"));
    chain->append(SourceRange{file, i * 1000, 1000 + i * 100});
    expected += "piece " + std::to_string(i) + ":" + content.substr(i * 1000, 1000 + i * 100);
  }
  chain->append(SourceRange{file, 0, content.size()});
  expected += content;
  on(*loop_, [&] { send(*server_, chain); });
  std::thread closer([&] {
    while (true) {
      bool done = false;
      on(*loop_, [&] { done = chain->empty(); });
      if (done) break;
      std::this_thread::yield();
    }
    on(*loop_, [&] { server_.reset(); });
  });
  const std::string received = receive_all(*client_loop_, *client_);
  closer.join();
  EXPECT_EQ(received.size(), expected.size());
  EXPECT_TRUE(received == expected);
  ASSERT_TRUE(fs.remove(path));
}

TEST_F(EpollNetworkTest, the_listen_queue_is_as_long_as_the_machine_allows) {
  uint32_t allowed = 0;
  ASSERT_TRUE(std::ifstream("/proc/sys/net/core/somaxconn") >> allowed);
  tcp_info info{};
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int fd = std::stoi(entry.path().filename());
    socklen_t size = sizeof info;
    if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && local_endpoint(fd) == listener_->local()) break;
  }
  ASSERT_EQ(info.tcpi_state, TCP_LISTEN);
  EXPECT_EQ(info.tcpi_sacked, std::min(allowed, 65'535U));  // for a listener, Linux reports the queue's limit here
}

TEST_F(EpollNetworkTest, endpoints_name_both_sides) {
  connect();
  EXPECT_EQ(server_->local().to_string(), listener_->local().to_string());
  EXPECT_EQ(server_->peer().to_string(), client_->local().to_string());
  EXPECT_EQ(client_->peer().host, "127.0.0.1");
}

TEST_F(EpollNetworkTest, a_closed_peer_is_seen_after_its_last_bytes) {
  connect();
  auto chain = std::make_shared<OutputChain>();
  chain->append(Bytes::copy_of("bye"));
  on(*client_loop_, [&] { send(*client_, chain), client_.reset(); });
  EXPECT_EQ(receive_all(*loop_, *server_), "bye");
}

// The thread sanitizer checks that the destructor writes nothing that the loop reads after the callback.
TEST_F(EpollNetworkTest, another_thread_may_destroy_a_stream_that_its_callback_has_closed) {
  connect();
  std::promise<std::thread> destroyer;
  on(*loop_, [&] {
    server_->when_readable([&] {
      server_->close();
      destroyer.set_value(std::thread([closed = std::move(server_)] {}));
    });
  });
  auto chain = std::make_shared<OutputChain>();
  chain->append(Bytes::copy_of("x"));
  on(*client_loop_, [&] { send(*client_, chain); });
  destroyer.get_future().get().join();
  EXPECT_EQ(receive_all(*client_loop_, *client_), "");
}

TEST_F(EpollNetworkTest, a_taken_port_an_unknown_address_and_nobody_listening_are_told_apart) {
  EXPECT_EQ(network_.listen(*loop_, listener_->local(), nullptr, nullptr).error().code, Errc::in_use);
  EXPECT_EQ(network_.listen(*loop_, {"192.0.2.1", 0}, nullptr, nullptr).error().code, Errc::invalid_argument);
  Endpoint free = listener_->local();
  on(*loop_, [&] { listener_.reset(); });
  on(*loop_, [] {});
  EXPECT_EQ(connect_to(free).error().code, Errc::connection_refused);
  EXPECT_EQ(connect_to({"no-such-host.invalid", 1}).error().code, Errc::not_found);
}

TEST_F(EpollNetworkTest, a_name_is_resolved) {
  client_ = connect_to({"localhost", listener_->local().port}).value();
  EXPECT_EQ(client_->peer().host, "127.0.0.1");
  server_ = accepted_.get_future().get();
}

// Makes the kernel answer this thread as one without IPv6 does (ipv6.disable=1).
bool take_ipv6_from_this_thread() {
  std::array<sock_filter, 6> code{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                                   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
                                   BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[0])),
                                   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 0, 1),
                                   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
                                   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
  const sock_fprog program{code.size(), code.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST_F(EpollNetworkTest, all_addresses_are_those_of_ipv4_on_a_kernel_without_ipv6) {
  std::thread([&] {
    if (!take_ipv6_from_this_thread()) GTEST_SKIP() << "this machine does not allow seccomp filters";
    for (const char* all : {"", "::"}) {
      const auto listener = network_.listen(*loop_, {all, 0}, nullptr, nullptr);
      ASSERT_TRUE(listener) << listener.error().to_string();
      EXPECT_EQ((*listener)->local().host, "0.0.0.0");
    }
    EXPECT_EQ(network_.listen(*loop_, {"::1", 0}, nullptr, nullptr).error().code, Errc::invalid_argument);
  }).join();
}

TEST_F(EpollNetworkTest, connections_wait_while_there_are_no_descriptors) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  // The client's socket takes the last allowed descriptor, so accept() finds none.
  const int next = ::dup(0);
  ASSERT_GE(next, 0);
  ::close(next);
  rlimit tight = before;
  tight.rlim_cur = static_cast<rlim_t>(next) + 1;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &tight), 0);
  client_ = connect_to(listener_->local()).value();
  std::future<std::unique_ptr<Stream>> accepted = accepted_.get_future();
  EXPECT_EQ(accepted.wait_for(milliseconds(150)), std::future_status::timeout);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  server_ = accepted.get();
  EXPECT_NE(server_, nullptr);
}

// A thread that drops a connection need not know whether the connection's loop is stopping.
TEST_F(EpollNetworkTest, while_a_loop_stops_any_thread_may_drop_a_connection_of_it) {
  std::unique_ptr<Listener> listener =
      network_
          .listen(
              *loop_, {"127.0.0.1", 0}, [this]() -> EventLoop& { return *loop_; }, [](std::unique_ptr<Stream>) {})
          .value();
  for (int round = 0; round < 50; ++round) {
    const auto loop = EpollEventLoop::start("stops").value();
    std::vector<std::thread> threads;
    for (int i = 0; i < 3; ++i) {
      std::promise<std::unique_ptr<Stream>> connected;
      network_.connect(*loop, listener->local(), milliseconds(5000), [&](Result<std::unique_ptr<Stream>> made) {
        (*made)->when_readable([] {});
        connected.set_value(*std::move(made));
      });
      std::shared_ptr<Stream> stream = connected.get_future().get();
      threads.emplace_back([&loop, stream = std::move(stream)]() mutable {
        loop->post([stream = std::move(stream)]() mutable { stream.reset(); });
      });
    }
    loop->stop();
    for (std::thread& thread : threads) thread.join();
  }
  on(*loop_, [&] { listener.reset(); });
}

TEST(EpollEventLoop, posts_of_many_threads_run_each_once_and_in_each_threads_order) {
  const auto loop = EpollEventLoop::start("test").value();
  std::array<std::vector<int>, 4> seen;
  std::vector<std::thread> threads;
  for (size_t thread = 0; thread < seen.size(); ++thread) {
    threads.emplace_back([&, thread] {
      for (int i = 0; i < 5000; ++i) loop->post([&, thread, i] { seen[thread].push_back(i); });
    });
  }
  for (std::thread& thread : threads) thread.join();
  std::promise<void> done;
  loop->post([&] { done.set_value(); });
  done.get_future().get();
  for (const std::vector<int>& numbers : seen) {
    ASSERT_EQ(numbers.size(), 5000u);
    for (int i = 0; i < 5000; ++i) EXPECT_EQ(numbers[static_cast<size_t>(i)], i);
  }
}

TEST(EpollEventLoop, a_stopped_loop_destroys_what_it_did_not_run) {
  auto loop = EpollEventLoop::start("test").value();
  const auto token = std::make_shared<int>(1);
  std::promise<void> armed;
  loop->post([&, token] {
    loop->run_after(std::chrono::hours(1), [token] {});
    armed.set_value();
  });
  armed.get_future().get();
  loop->stop();
  loop->post([token] {});
  EXPECT_EQ(token.use_count(), 1);
}

TEST(EpollEventLoop, timers_run_in_the_order_of_their_deadlines) {
  const auto loop = EpollEventLoop::start("test").value();
  std::vector<int> ran;
  std::promise<void> done;
  loop->post([&] {
    loop->run_after(milliseconds(30), [&] { ran.push_back(3), done.set_value(); });
    loop->run_after(milliseconds(1), [&] { ran.push_back(1); });
    loop->cancel(loop->run_after(milliseconds(5), [&] { ran.push_back(9); }));
    loop->run_after(milliseconds(10), [&] { ran.push_back(2); });
  });
  done.get_future().get();
  EXPECT_EQ(ran, std::vector<int>({1, 2, 3}));
}

TEST_F(EpollNetworkTest, lookups_of_host_names_keep_nothing_of_a_loop_that_has_ended) {
  auto loop = EpollEventLoop::start("short-lived").value();
  const auto held = std::make_shared<int>();
  const Endpoint closed{"localhost", listener_->local().port};
  on(*loop_, [this] { listener_.reset(); });
  on(*loop, [&] {
    for (int i = 0; i < 2'000; ++i) network_.connect(*loop, closed, milliseconds(5000), [held](const auto&) {});
  });
  loop.reset();
  EXPECT_EQ(held.use_count(), 1);
  EXPECT_FALSE(connect_to(closed));  // waits for the earlier lookups
}

}  // namespace
}  // namespace millrace::io::posix
