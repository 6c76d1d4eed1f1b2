// Share consumers that cost little CPU, for queues.py: prints one JSON object. The leader is on 127.0.0.1.
//
//   share_load PORT SECONDS RECORDS FETCH_RECORDS TOPIC_ID GROUP MEMBER...
//     Each member has a thread and a connection, and reads partition 0 until SECONDS have passed or the group has
//     RECORDS. Each request accepts the records of the one before.
//     The caller joins the members to the group. Any error or redelivery fails the run

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "broker/protocol/frame.h"
#include "broker/protocol/messages/share_fetch.h"
#include "broker/protocol/writer.h"

namespace millrace::protocol {
namespace {

using Clock = std::chrono::steady_clock;
using Acknowledgements = std::vector<ShareFetchRequest::AcknowledgementBatch>;

constexpr int16_t kVersion = 2;
constexpr int8_t kAccept = 1;
constexpr int32_t kClosingEpoch = -1;
constexpr size_t kResponseHeaderBytes = 5;
constexpr timeval kWaitMax{.tv_sec = 60, .tv_usec = 0};

void require(bool holds, const char* what, int number = 0) {
  if (holds) return;
  std::fprintf(stderr, "share_load: %s (%d)\n", what, number);
  std::_Exit(1);
}

int connect_to(uint16_t port) {
  const int connection = socket(AF_INET, SOCK_STREAM, 0);
  const int yes = 1;
  require(setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0, "no socket");
  require(setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &kWaitMax, sizeof kWaitMax) == 0, "no timeout");
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  require(connect(connection, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "no connection", port);
  return connection;
}

ShareFetchResponse ask(int connection, const ShareFetchRequest& request) {
  Writer writer;
  begin_request(writer, ApiKey::share_fetch, kVersion, 0, "share_load");
  request.encode(writer, kVersion);
  uint32_t size = 0;
  writer.patch_int32(0, static_cast<int32_t>(writer.size() - sizeof size));
  const Bytes sent = writer.take_bytes();
  require(write(connection, sent.data(), sent.size()) == std::ssize(sent), "a request was not sent");
  require(recv(connection, &size, sizeof size, MSG_WAITALL) == sizeof size, "no response");
  Bytes frame = Bytes::uninitialized(ntohl(size));
  require(recv(connection, frame.mutable_data(), frame.size(), MSG_WAITALL) == std::ssize(frame), "a short response");
  const Bytes body = frame.slice(kResponseHeaderBytes, frame.size() - kResponseHeaderBytes);
  return ShareFetchResponse::decode(body, kVersion).value();
}

Acknowledgements accept_all(const ShareFetchResponse& response) {
  require(response.error_code == 0, "a request has failed", response.error_code);
  if (response.responses.empty() || response.responses[0].partitions.empty()) return {};
  const auto& partition = response.responses[0].partitions[0];
  require(partition.error_code == 0, "a fetch has failed", partition.error_code);
  require(partition.acknowledge_error_code == 0, "an acknowledgement has failed", partition.acknowledge_error_code);
  Acknowledgements ranges;
  for (const auto& acquired : partition.acquired_records) {
    require(acquired.delivery_count == 1, "a record came again", acquired.delivery_count);
    if (ranges.empty() || ranges.back().last_offset + 1 != acquired.first_offset) {
      ranges.push_back({.first_offset = acquired.first_offset, .last_offset = 0, .acknowledge_types = {kAccept}});
    }
    ranges.back().last_offset = acquired.last_offset;
  }
  return ranges;
}

struct Run {
  uint16_t port = 0;
  Clock::time_point end;
  int64_t records_max = 0;
  std::atomic<int64_t> records = 0;
};

// Returns the time of the member's last delivery. A fetch that waits at the end of the log therefore does not count.
Clock::time_point consume(Run& run, ShareFetchRequest request) {
  const int connection = connect_to(run.port);
  Acknowledgements& held = request.topics[0].partitions[0].acknowledgement_batches;
  Clock::time_point last;
  do {
    held = accept_all(ask(connection, request));
    for (const auto& range : held) run.records += range.last_offset - range.first_offset + 1;
    if (!held.empty()) last = Clock::now();
    ++request.share_session_epoch;
  } while (run.records < run.records_max && Clock::now() < run.end);
  request.share_session_epoch = kClosingEpoch;
  if (held.empty()) request.topics.clear();
  require(accept_all(ask(connection, request)).empty(), "a closing request got records");
  close(connection);
  return last;
}

void measure(const std::vector<std::string>& arguments, const std::vector<std::string>& members) {
  ShareFetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;  // Apache Kafka is ten times slower with Java's default of 50 MiB.
  request.max_records = request.batch_size = std::stoi(arguments[3]);
  request.topics.emplace_back().topic_id = Uuid::parse(arguments[4]).value();
  request.topics[0].partitions.emplace_back();
  request.group_id = arguments[5];

  const Clock::time_point begin = Clock::now();
  Run run{.port = static_cast<uint16_t>(std::stoi(arguments[0])),
          .end = begin + std::chrono::seconds(std::stoi(arguments[1])),
          .records_max = std::stoll(arguments[2])};
  std::vector<Clock::time_point> lasts(members.size());
  std::vector<std::thread> threads;
  for (size_t i = 0; i < members.size(); ++i) {
    request.member_id = members[i];
    threads.emplace_back([&run, &lasts, i, request] { lasts[i] = consume(run, request); });
  }
  for (std::thread& thread : threads) thread.join();
  require(run.records > 0, "no record arrived");
  const std::chrono::duration<double> time = *std::max_element(lasts.begin(), lasts.end()) - begin;
  std::printf("{\"records\":%lld,\"seconds\":%.4f}\n", static_cast<long long>(run.records), time.count());
}

}  // namespace
}  // namespace millrace::protocol

int main(int argc, char** argv) {
  constexpr int kFirstMember = 7;
  if (argc <= kFirstMember) {
    std::fprintf(stderr, "usage: share_load PORT SECONDS RECORDS FETCH_RECORDS TOPIC_ID GROUP MEMBER...\n");
    return 2;
  }
  millrace::protocol::measure({argv + 1, argv + kFirstMember}, {argv + kFirstMember, argv + argc});
  return 0;
}
