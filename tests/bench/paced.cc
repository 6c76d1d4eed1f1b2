// An open loop through librdkafka, for bench.py: prints one JSON object.
//
//   paced writes|end-to-end HOST:PORT TOPIC PARTITIONS RECORD_BYTES PER_SECOND SECONDS [READ_HOST:PORT]
//
// Writes to the partitions of an empty topic in turn, with acks=all. Latencies begin when a record is due, so that a
// late sender counts, too. Each partition first gets one record, and the half second after that does not count.
// `writes` does not linger. `end-to-end` batches like the Kafka driver of the OpenMessaging benchmark, and also reads.
// With READ_HOST:PORT, it reads a copy of the topic in that cluster.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <span>
#include <thread>

#include "rdkafka_client.h"

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kSetupMax = 60s, kDrainMax = 5s;
constexpr int kPollMs = 20;
// A rate is sustained if all records arrive, and both the growth of the median latency and the p99 latency stay below
// these shares of the time that passes. The median alone does not show a backlog in a few partitions.
constexpr double kGrowthMax = 0.05, kTailMax = 0.25;

// The first bytes of each value.
struct Stamp {
  int64_t number;  // negative for records that do not count
  Clock::time_point due;
};

double percentile(std::span<const double> values, double share) {
  std::vector<double> sorted(values.begin(), values.end());
  std::ranges::sort(sorted);
  return sorted[static_cast<size_t>(share * static_cast<double>(sorted.size() - 1))];
}

// One thread adds records, and another one waits for them. A record that never arrives counts as kDrainMax.
class Arrivals {
 public:
  explicit Arrivals(int64_t counted) : micros_(static_cast<size_t>(counted), kDrainMax / 1us) {}

  void add(const rd_kafka_message_t& message) {
    if (message.err) fail(rd_kafka_err2str(message.err));
    Stamp stamp{};
    if (message.len < sizeof stamp) fail("a record of another size");
    std::memcpy(&stamp, message.payload, sizeof stamp);
    const std::chrono::duration<double, std::micro> latency = Clock::now() - stamp.due;
    if (stamp.number >= 0) micros_.at(static_cast<size_t>(stamp.number)) = latency.count();
    ++count_;
  }

  bool reach(int64_t count, Clock::time_point deadline) const {
    while (count_ < count && Clock::now() < deadline) std::this_thread::sleep_for(5ms);
    return count_ >= count;
  }

  // Compares the last fifth with the first one.
  bool is_steady(int seconds) const {
    const std::span all(micros_);
    const double growth = percentile(all.last(all.size() / 5), 0.5) - percentile(all.first(all.size() / 5), 0.5);
    return growth < kGrowthMax * 0.8 * seconds * 1e6 && percentile(all, 0.99) < kTailMax * seconds * 1e6;
  }

  void print(const char* name) const {
    for (const double share : {0.5, 0.99, 0.999}) {
      std::printf("\"%s p%g µs\":%.0f,", name, share * 100, percentile(micros_, share));
    }
  }

  // The p99 of the time that passed between a record's arrival there and here.
  double p99_after(const Arrivals& earlier) const {
    std::vector<double> differences = micros_;
    for (size_t i = 0; i < differences.size(); ++i) differences[i] -= earlier.micros_[i];
    return percentile(differences, 0.99);
  }

 private:
  std::vector<double> micros_;
  std::atomic<int64_t> count_{0};
};

void consume(const std::stop_token& stop, Properties properties, const char* name, int partitions, Arrivals* read) {
  properties.emplace_back("enable.auto.commit", "false");
  rd_kafka_t* client = open_client(RD_KAFKA_CONSUMER, properties);
  rd_kafka_topic_t* topic = open_topic(client, name);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(client);
  for (int i = 0; i < partitions; ++i) {
    if (rd_kafka_consume_start_queue(topic, i, 0, queue) != 0) fail(rd_kafka_err2str(rd_kafka_last_error()));
  }
  const auto add = [](rd_kafka_message_t* message, void* to) { static_cast<Arrivals*>(to)->add(*message); };
  while (!stop.stop_requested()) rd_kafka_consume_callback_queue(queue, kPollMs, add, read);
}

rd_kafka_t* open_producer(Properties properties, bool batches, Arrivals* published) {
  properties.insert(properties.end(),
                    {{"acks", "all"}, {"linger.ms", batches ? "1" : "0"}, {"queue.buffering.max.messages", "1000000"}});
  // With the Java client's limit on requests, a slow broker gets larger batches instead of a queue of small ones.
  if (batches) properties.insert(properties.end(), {{"batch.size", "131072"}, {"max.in.flight", "5"}});
  return open_client(
      RD_KAFKA_PRODUCER, properties, published,
      [](rd_kafka_t*, const rd_kafka_message_t* message, void* to) { static_cast<Arrivals*>(to)->add(*message); });
}

}  // namespace

int main(int argc, char** argv) {
  const std::string mode = argc == 8 || argc == 9 ? argv[1] : "";
  const bool reads = mode == "end-to-end";
  if (!reads && mode != "writes")
    fail("usage: paced writes|end-to-end HOST:PORT TOPIC PARTITIONS RECORD_BYTES PER_SECOND SECONDS [READ_HOST:PORT]");
  const int partitions = std::stoi(argv[4]), seconds = std::stoi(argv[7]);
  const int64_t rate = std::stoll(argv[6]), warm = rate / 2, counted = rate * seconds;
  std::string value(std::stoul(argv[5]), 'x');
  if (partitions < 1 || counted < 5 || value.size() < sizeof(Stamp)) fail("too few partitions, records or bytes");

  const auto properties_for = [](const char* bootstrap) {
    return Properties{{"bootstrap.servers", bootstrap}, {"socket.nagle.disable", "true"}};
  };
  Arrivals published(counted), read(counted);
  rd_kafka_t* client = open_producer(properties_for(argv[2]), reads, &published);
  rd_kafka_topic_t* topic = open_topic(client, argv[3]);
  int64_t sent = 0;
  const auto send = [&](Stamp stamp) {
    std::memcpy(value.data(), &stamp, sizeof stamp);
    const auto partition = static_cast<int32_t>(sent++ % partitions);
    if (rd_kafka_produce(topic, partition, RD_KAFKA_MSG_F_COPY, value.data(), value.size(), nullptr, 0, nullptr) != 0) {
      fail(rd_kafka_err2str(rd_kafka_last_error()));
    }
  };
  const auto all_arrive = [&](Clock::time_point by) {
    return published.reach(sent, by) && (!reads || read.reach(sent, by));
  };

  std::vector<std::jthread> threads;
  threads.emplace_back([client](const std::stop_token& stop) {
    while (!stop.stop_requested()) rd_kafka_poll(client, kPollMs);
  });
  if (reads) threads.emplace_back(consume, properties_for(argv[argc == 9 ? 8 : 2]), argv[3], partitions, &read);
  while (sent < partitions) send({-1, Clock::now()});
  if (!all_arrive(Clock::now() + kSetupMax)) fail("the first records have not arrived");

  const Clock::time_point begin = Clock::now();
  for (int64_t i = 0; i < warm + counted; ++i) {
    const Clock::time_point due = begin + std::chrono::nanoseconds(1s) * i / rate;
    std::this_thread::sleep_until(due);
    send({i - warm, due});
  }
  const bool is_complete = all_arrive(Clock::now() + kDrainMax);
  threads.clear();

  std::printf("{");
  published.print("publish");
  if (reads) read.print("end-to-end");
  if (argc == 9) std::printf("\"after publish p99 µs\":%.0f,", read.p99_after(published));
  std::printf("\"sustained\":%d}\n",
              is_complete && published.is_steady(seconds) && (!reads || read.is_steady(seconds)));
  std::fflush(stdout);
  std::_Exit(0);  // The clients may still have a backlog.
}
