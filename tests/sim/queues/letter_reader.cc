#include "tests/sim/queues/letter_reader.h"

#include <cstdlib>

#include "tests/sim/cluster.h"

#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/messages/fetch.h"

namespace millrace::sim {

LetterReader::LetterReader(Cluster& cluster, std::list<Queue>& queues)
    : cluster_(cluster),
      queues_(queues),
      client_(cluster.world(), "letters"),
      log_(cluster, {kLettersTopic, 0}, nullptr) {}

// The topic flushes each record, so that no power cut excuses a missing letter.
void LetterReader::start() {
  constexpr int16_t kVersion = 5;
  const auto again = [this] {
    cluster_.world().timers->run_after(std::chrono::milliseconds(100), [this] { start(); });
  };
  if (cluster_.state(log_.place()) != nullptr) return cluster_.is_draining() ? read() : again();
  protocol::CreateTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(kTimeout.count());
  request.topics.push_back({.name = kLettersTopic,
                            .num_partitions = 1,
                            .replication_factor = 3,
                            .configs = {{.name = "flush.messages", .value = "1"},
                                        {.name = "retention.ms", .value = "-1"},
                                        {.name = "errors.deadletterqueue.group.enable", .value = "true"}}});
  client_.call(cluster_.any_node().id(), kVersion, request, kPatience, [again](const auto&) { again(); });
}

void LetterReader::read() {
  protocol::FetchRequest request;
  request.max_wait_ms = 200;
  request.min_bytes = 1;
  request.topics.push_back(
      {.topic = kLettersTopic, .partitions = {{.fetch_offset = position_, .partition_max_bytes = 1 << 18}}});
  client_.call(cluster_.broker_for(log_.place()), kFetchVersion, request, kPatience, [this](const auto& response) {
    cluster_.world().timers->run_after(std::chrono::milliseconds(10), [this] { read(); });
    if (!response || response->responses.empty()) return;
    const auto& answer = response->responses[0].partitions.at(0);
    if (answer.error_code != 0 || !answer.records.is_bytes()) return;
    const auto letters = protocol::read_batches(answer.records.bytes());
    if (!letters) return;  // damaged
    for (const protocol::Record& letter : *letters) take(letter);
  });
}

void LetterReader::take(const protocol::Record& letter) {
  position_ = letter.offset.value() + 1;
  std::map<std::string, std::string> headers;
  for (const auto& header : letter.headers) headers[header.name] = header.value ? header.value->text() : "";
  const auto text = [&](const std::string& name) { return headers["__dlq.errors." + name]; };
  const Place place{text("topic"), std::atoi(text("partition").c_str())};
  Trace& trace = cluster_.world().trace;
  trace.count("queues: dead letters");
  trace.line(text("group") + " has a dead letter of " + to_string(place) + " " + text("offset"));
  for (Queue& queue : queues_) {
    if (queue.config.group == text("group") && queue.partitions.contains(place))
      return queue.partitions.at(place).letter_read(std::atoll(text("offset").c_str()), letter);
  }
  trace.violation("a dead letter has its record", "the letter names no share partition");
}

}  // namespace millrace::sim
