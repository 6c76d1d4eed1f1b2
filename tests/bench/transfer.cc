// Writes or reads with librdkafka as fast as it can for a fixed time, for delays.py: prints one JSON object.
//
//   transfer produce|consume HOST:PORT TOPIC PARTITION RECORD_BYTES RAMP_SECONDS SECONDS [PROPERTY=VALUE...]
//
// The rate leaves out RAMP_SECONDS after the first record, in which TCP's windows open. A consumer that reaches the end
// of the partition fails.

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>

#include <librdkafka/rdkafka.h>

#include "rdkafka_client.h"

namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;
constexpr int kWaitMsMax = 30'000;

// Records arrive in bursts, one for each response. So the measurement begins and ends at the first record after a wait.
// A client that never waits begins and ends kBurstMax later.
class Meter {
 public:
  Meter(Seconds ramp, Seconds counted) : ramp_(ramp), counted_(counted) {}

  // Prints the result and ends the program when the time is over. Requests that are still in flight do not count.
  void add(size_t bytes) {
    const Clock::time_point now = Clock::now();
    if (!since_) since_ = now;
    const Seconds passed = now - *since_;
    if (passed >= (counts_ ? counted_ : ramp_) + (now - last_ >= kWaitMin ? Seconds() : kBurstMax)) {
      if (counts_) {
        std::printf("{\"mb_per_s\":%.2f}\n", static_cast<double>(bytes_) / passed.count() / 1e6);
        std::fflush(stdout);
        std::_Exit(0);
      }
      counts_ = true;
      since_ = now;
      bytes_ = 0;
    }
    bytes_ += bytes;
    last_ = now;
  }

 private:
  static constexpr Seconds kWaitMin{0.01}, kBurstMax{0.05};
  const Seconds ramp_, counted_;
  std::optional<Clock::time_point> since_;
  Clock::time_point last_;
  bool counts_ = false;
  size_t bytes_ = 0;
};

[[noreturn]] void produce(const Properties& properties, const char* name, int32_t partition, size_t bytes,
                          Meter& meter) {
  rd_kafka_t* client = open_client(RD_KAFKA_PRODUCER, properties, &meter,
                                   [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
                                     if (message->err) fail(rd_kafka_err2str(message->err));
                                     static_cast<Meter*>(opaque)->add(message->len);
                                   });
  rd_kafka_topic_t* topic = open_topic(client, name);
  std::string value(bytes, 'x');
  while (true) {
    if (rd_kafka_produce(topic, partition, 0, value.data(), value.size(), nullptr, 0, nullptr) == 0) continue;
    if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) fail(rd_kafka_err2str(rd_kafka_last_error()));
    if (rd_kafka_poll(client, kWaitMsMax) == 0) fail("no acknowledgement within the time");
  }
}

[[noreturn]] void consume(Properties properties, const char* name, int32_t partition, size_t bytes, Meter& meter) {
  properties.emplace_back("enable.partition.eof", "true");
  rd_kafka_topic_t* topic = open_topic(open_client(RD_KAFKA_CONSUMER, properties), name);
  if (rd_kafka_consume_start(topic, partition, 0) != 0) fail(rd_kafka_err2str(rd_kafka_last_error()));
  while (true) {
    rd_kafka_message_t* message = rd_kafka_consume(topic, partition, kWaitMsMax);
    if (message == nullptr) fail("no record within the time");
    if (message->err) fail(rd_kafka_message_errstr(message));
    if (message->len != bytes) fail("a record of another size");
    meter.add(bytes);
    rd_kafka_message_destroy(message);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::string mode = argc >= 8 ? argv[1] : "";
  if (mode != "produce" && mode != "consume") {
    std::fprintf(stderr,
                 "usage: transfer produce|consume HOST:PORT TOPIC PARTITION RECORD_BYTES RAMP_SECONDS SECONDS "
                 "[PROPERTY=VALUE...]\n");
    return 2;
  }
  Properties properties{{"bootstrap.servers", argv[2]}};
  for (int i = 8; i < argc; ++i) {
    char* const equals = std::strchr(argv[i], '=');
    if (equals == nullptr) fail("a property has no value");
    *equals = '\0';
    properties.emplace_back(argv[i], equals + 1);
  }
  Meter meter(Seconds(std::stod(argv[6])), Seconds(std::stod(argv[7])));
  if (mode == "produce") produce(properties, argv[3], std::stoi(argv[4]), std::stoul(argv[5]), meter);
  consume(properties, argv[3], std::stoi(argv[4]), std::stoul(argv[5]), meter);
}
