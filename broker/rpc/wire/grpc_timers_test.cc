#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include <grpcpp/alarm.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include "broker/rpc/wire/grpc_runtime.h"

// TestOnlySetGlobalHttp2TransportInitCallback() of gRPC, whose header is not installed.
void call_in_new_transports(void (*callback)()) asm("_ZN9grpc_core43TestOnlySetGlobalHttp2TransportInitCallbackEPFvvE");

namespace millrace::rpc {
namespace {

TEST(GrpcTimers, no_timer_expires_while_a_connection_is_constructed) {
#ifdef MILLRACE_SANITIZED
  GTEST_SKIP() << "builds with sanitizers use gRPC's shared library, whose calls the linker cannot redirect";
#else
  prepare_grpc();
  static std::atomic<int> constructed = 0, interrupted = 0;
  call_in_new_transports([] {
    grpc::CompletionQueue queue;
    grpc::Alarm alarm(&queue, gpr_time_from_millis(5, GPR_TIMESPAN), nullptr);
    void* tag = nullptr;
    bool has_expired = false;
    queue.AsyncNext(&tag, &has_expired, gpr_time_from_millis(100, GPR_TIMESPAN));
    interrupted += has_expired ? 1 : 0;
    alarm.Cancel();
    queue.Shutdown();
    while (queue.Next(&tag, &has_expired)) {
    }
    ++constructed;
  });
  grpc::ServerBuilder builder;
  grpc::CallbackGenericService service;
  int port = 0;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto server = builder.RegisterCallbackGenericService(&service).BuildAndStart();
  ASSERT_NE(server, nullptr);
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  EXPECT_TRUE(
      grpc::CreateCustomChannel("127.0.0.1:" + std::to_string(port), grpc::InsecureChannelCredentials(), arguments)
          ->WaitForConnected(gpr_time_from_seconds(60, GPR_TIMESPAN)));
  server->Shutdown();
  call_in_new_transports(nullptr);
  EXPECT_GE(constructed, 2);
  EXPECT_EQ(interrupted, 0);
#endif
}

// With a millisecond for each ping, the usual delays of threads are like pauses of seconds in a broker.
TEST(GrpcTimers, keepalive_timeouts_that_race_with_answers_do_not_crash_the_process) {
#ifdef MILLRACE_SANITIZED
  GTEST_SKIP() << "builds with sanitizers use gRPC's shared library, whose calls the linker cannot redirect";
#endif
  prepare_grpc();
  grpc::ServerBuilder builder;
  grpc::AsyncGenericService service;
  int port = 0;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterAsyncGenericService(&service);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, 1);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 2);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  const auto of_server = builder.AddCompletionQueue();
  const auto server = builder.BuildAndStart();
  ASSERT_NE(server, nullptr);
  const std::jthread poller([&] {
    void* tag = nullptr;
    for (bool good = false; of_server->Next(&tag, &good);) {
    }
  });

  // Each channel connects again whenever the server has closed its connection.
  grpc::CompletionQueue changes;
  const gpr_timespec end = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_seconds(2, GPR_TIMESPAN));
  const auto watch = [&](grpc::Channel* one) { one->NotifyOnStateChange(one->GetState(true), end, &changes, one); };
  std::vector<std::shared_ptr<grpc::Channel>> channels;
  for (int number = 0; number < 20; ++number) {
    grpc::ChannelArguments arguments;
    arguments.SetInt("millrace.shard", number);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
    channels.push_back(
        grpc::CreateCustomChannel("127.0.0.1:" + std::to_string(port), grpc::InsecureChannelCredentials(), arguments));
    watch(channels.back().get());
  }
  size_t changed = 0;
  void* tag = nullptr;
  bool is_in_time = false;
  for (size_t watched = channels.size(); watched > 0 && changes.Next(&tag, &is_in_time);) {
    if (is_in_time && gpr_time_cmp(gpr_now(GPR_CLOCK_MONOTONIC), end) < 0) {
      ++changed;
      watch(static_cast<grpc::Channel*>(tag));
    } else {
      --watched;
    }
  }
  EXPECT_GT(changed, 0U);
  channels.clear();
  server->Shutdown();
  of_server->Shutdown();
}

}  // namespace
}  // namespace millrace::rpc
