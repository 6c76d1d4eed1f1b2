// kafka-console-producer and kafka-console-consumer.

#include <ostream>
#include <regex>

#include "broker/base/endian.h"
#include "cli/output/text.h"
#include "cli/records/consume.h"
#include "cli/records/produce.h"
#include "cli/scripts/kafka_options.h"
#include "cli/scripts/kafka_scripts.h"

namespace millrace::cli {

namespace {

using Kind = KafkaOption::Kind;
using Settings = ClientSettings;

std::string setting(const Settings& settings, const std::string& key, const std::string& fallback) {
  const auto found = settings.find(key);
  return found == settings.end() ? fallback : found->second;
}
bool is_on(const Settings& settings, const std::string& key, bool fallback = false) {
  return setting(settings, key, fallback ? "true" : "false") == "true";
}

// The merged values of options with the same meaning; the later option wins.
Result<Settings> merged(const KafkaOptions& options, std::initializer_list<const char*> names) {
  Settings all;
  for (const char* const name : names) {
    TRY_ASSIGN(const auto one, options.properties(name));
    for (const auto& [key, value] : one) all[key] = value;
  }
  return all;
}

constexpr std::array kProducerOptions{
    KafkaOption{"topic", Kind::value, "Topic to write to"},
    KafkaOption{"property", Kind::value,
                "KEY=VALUE: parse.key, key.separator, parse.headers, null.marker and so on, as in Kafka"},
    KafkaOption{"reader-property", Kind::value, "The same"},
    KafkaOption{"producer-property", Kind::value,
                "KEY=VALUE of the client: acks, compression.type, and those for TLS and SASL"},
    KafkaOption{"command-property", Kind::value, "The same"},
    KafkaOption{"compression-codec", Kind::optional_value, "none, gzip, snappy, lz4 or zstd; without a value gzip"},
    KafkaOption{"request-required-acks", Kind::value, "1 waits for the leader only; all and -1 for all replicas"},
    KafkaOption{"sync", Kind::flag, "Accepted; all records are acknowledged in any case"},
    KafkaOption{"line-reader", Kind::refused, "--property parse.key=true, or `millrace records produce -i json`"},
    KafkaOption{"reader-config", Kind::refused, "--property"},
    KafkaOption{"producer.config", Kind::value, "The same as --command-config"},
    KafkaOption{"batch-size", Kind::ignored, ""},
    KafkaOption{"message-send-max-retries", Kind::ignored, ""},
    KafkaOption{"retry-backoff-ms", Kind::ignored, ""},
    KafkaOption{"timeout", Kind::ignored, ""},
    KafkaOption{"request-timeout-ms", Kind::ignored, ""},
    KafkaOption{"metadata-expiry-ms", Kind::ignored, ""},
    KafkaOption{"max-block-ms", Kind::ignored, ""},
    KafkaOption{"max-memory-bytes", Kind::ignored, ""},
    KafkaOption{"max-partition-memory-bytes", Kind::ignored, ""},
    KafkaOption{"socket-buffer-size", Kind::ignored, ""}};

// Lines as Kafka's LineMessageReader takes them: [headers TAB] [key TAB] value.
class LineParser {
 public:
  explicit LineParser(const Settings& settings) : settings_(settings) {}

  Result<kafka_client::NewRecord> parse(std::string_view line) const {
    kafka_client::NewRecord record;
    if (is_on(settings_, "parse.headers")) {
      TRY_ASSIGN(const std::string_view headers, take(line, setting(settings_, "headers.delimiter", "\t"), "headers"));
      TRY(add_headers(headers, record));
    }
    if (is_on(settings_, "parse.key")) {
      TRY_ASSIGN(const std::string_view key, take(line, setting(settings_, "key.separator", "\t"), "key"));
      record.key = value_of(key);
    }
    record.value = value_of(line);
    return record;
  }

 private:
  std::optional<std::string> value_of(std::string_view text) const {
    const auto null = settings_.find("null.marker");
    return null != settings_.end() && null->second == text ? std::nullopt : std::optional(std::string(text));
  }

  Result<std::string_view> take(std::string_view& line, const std::string& separator, const std::string& what) const {
    const size_t at = line.find(separator);
    if (at == std::string_view::npos && is_on(settings_, "ignore.error")) return std::string_view();
    if (at == std::string_view::npos) {
      return Error{Errc::invalid_argument, "it has no " + what + ", because '" + printable(separator) + "' is missing"};
    }
    const std::string_view taken = line.substr(0, at);
    line.remove_prefix(at + separator.size());
    return taken;
  }

  Status add_headers(std::string_view headers, kafka_client::NewRecord& record) const {
    const std::string between = setting(settings_, "headers.separator", ",");
    while (!headers.empty()) {
      const size_t end = std::min(headers.find(between), headers.size());
      std::string_view one = headers.substr(0, end);
      headers.remove_prefix(std::min(end + between.size(), headers.size()));
      TRY_ASSIGN(const std::string_view name,
                 take(one, setting(settings_, "headers.key.separator", ":"), "header name"));
      record.headers.emplace_back(name, value_of(one));
    }
    return ok();
  }

  const Settings& settings_;
};

int run_producer(Session& session, const KafkaOptions& options) {
  const Result<Settings> reader = merged(options, {"property", "reader-property"});
  if (!reader) return usage_error(session, reader.error());
  const Settings& client = session.settings();
  const LineParser parser(*reader);
  ProduceRequest request{.parse = [&parser](std::string_view line) { return parser.parse(line); }};
  request.producer.topic = options.get("topic");
  request.producer.creates_topic = true;
  if (request.producer.topic.empty()) return usage_error(session, {Errc::invalid_argument, "--topic is needed"});
  const std::string codec = options.has("compression-codec") && options.get("compression-codec").empty()
                                ? "gzip"
                                : options.get("compression-codec");
  const auto known = codec_named(codec.empty() ? setting(client, "compression.type", "none") : codec);
  if (!known)
    return usage_error(session, {Errc::invalid_argument, "the compression is none, gzip, snappy, lz4 or zstd"});
  request.producer.codec = *known;
  const std::string acks =
      options.has("request-required-acks") ? options.get("request-required-acks") : setting(client, "acks", "all");
  request.producer.waits_for_all_replicas = acks == "all" || acks == "-1";
  const ProduceOutcome outcome = produce(session, request);
  return outcome.error ? fail(session, *outcome.error) : kDone;
}

constexpr std::array kConsumerOptions{
    KafkaOption{"topic", Kind::value, "Topic to read"},
    KafkaOption{"include", Kind::value, "Regular expression for names of topics"},
    KafkaOption{"whitelist", Kind::value, "The same"},
    KafkaOption{"from-beginning", Kind::flag, "Begin with the oldest record; otherwise with the next one"},
    KafkaOption{"max-messages", Kind::value, "Stop after this number of records"},
    KafkaOption{"timeout-ms", Kind::value, "Stop if no record arrives for so long"},
    KafkaOption{"partition", Kind::value, "Only this partition"},
    KafkaOption{"offset", Kind::value, "earliest, latest or a number; needs --partition"},
    KafkaOption{"group", Kind::value, "Read as a member of this consumer group"},
    KafkaOption{"property", Kind::value,
                "KEY=VALUE: print.key, print.value, print.headers, print.partition, print.offset, print.timestamp, "
                "key.separator and so on, as in Kafka"},
    KafkaOption{"formatter-property", Kind::value, "The same"},
    KafkaOption{"consumer-property", Kind::value,
                "KEY=VALUE of the client: group.id, auto.offset.reset, isolation.level, and those for TLS and SASL"},
    KafkaOption{"command-property", Kind::value, "The same"},
    KafkaOption{"key-deserializer", Kind::value, "Kafka's class for strings, longs or integers"},
    KafkaOption{"value-deserializer", Kind::value, "The same"},
    KafkaOption{"isolation-level", Kind::value,
                "read_committed leaves out records of transactions that are open or were aborted"},
    KafkaOption{"skip-message-on-error", Kind::flag, "Accepted"},
    KafkaOption{"formatter", Kind::refused, "--property, or `millrace records consume -o json`"},
    KafkaOption{"formatter-config", Kind::refused, "--property"},
    KafkaOption{"consumer.config", Kind::value, "The same as --command-config"},
    KafkaOption{"enable-systest-events", Kind::refused, "nothing; it is for Kafka's own tests"}};

// Prints what Kafka's DefaultMessageFormatter prints.
class Formatter {
 public:
  explicit Formatter(Settings settings) : settings_(std::move(settings)) {}

  void append(std::string& out, const kafka_client::ReadRecord& record) const {
    std::vector<std::string> fields;
    if (is_on(settings_, "print.timestamp")) {
      fields.push_back((record.has_append_time ? "LogAppendTime:" : "CreateTime:") + std::to_string(record.timestamp));
    }
    if (is_on(settings_, "print.partition")) {
      fields.push_back("Partition:" + std::to_string(record.partition.index.value()));
    }
    if (is_on(settings_, "print.offset")) fields.push_back("Offset:" + std::to_string(record.offset.value()));
    if (is_on(settings_, "print.headers")) fields.push_back(headers_of(record));
    if (is_on(settings_, "print.key")) fields.push_back(text_of(record.key, "key.deserializer"));
    const bool has_value = is_on(settings_, "print.value", true);
    if (has_value) fields.push_back(text_of(record.value, "value.deserializer"));
    const std::string between = setting(settings_, "key.separator", "\t");
    for (size_t i = 0; i < fields.size(); ++i) out.append(i == 0 ? "" : between).append(fields[i]);
    out += setting(settings_, "line.separator", "\n");
  }

 private:
  std::string text_of(std::optional<BytesView> bytes, const std::string& deserializer) const {
    if (!bytes) return setting(settings_, "null.literal", "null");
    const std::string kind = setting(settings_, deserializer, "");
    if (kind.ends_with(".LongDeserializer") && bytes->size() == sizeof(int64_t)) {
      return std::to_string(load_big_endian<int64_t>(bytes->data()));
    }
    if (kind.ends_with(".IntegerDeserializer") && bytes->size() == sizeof(int32_t)) {
      return std::to_string(load_big_endian<int32_t>(bytes->data()));
    }
    return std::string(as_text(*bytes));
  }

  std::string headers_of(const kafka_client::ReadRecord& record) const {
    if (record.headers.empty()) return "NO_HEADERS";
    std::string text;
    for (const protocol::RecordHeader& header : record.headers) {
      if (!text.empty()) text += setting(settings_, "headers.separator", ",");
      text.append(as_text(header.name)).append(":").append(text_of(header.value, "headers.deserializer"));
    }
    return text;
  }

  const Settings settings_;
};

// The topics of --topic, or those that fit --include now.
Result<std::vector<std::string>> topics_of(Session& session, const KafkaOptions& options) {
  if (options.has("topic")) return std::vector{options.get("topic")};
  const std::string include = options.get(options.has("include") ? "include" : "whitelist");
  if (include.empty()) return Error{Errc::invalid_argument, "--topic or --include is needed"};
  TRY_ASSIGN(const kafka_client::ClusterView seen, session.cluster().view(std::nullopt));
  std::vector<std::string> names;
  try {
    const std::regex pattern(std::regex_replace(include, std::regex(","), "|"));
    for (const auto& topic : seen.topics) {
      if (std::regex_match(topic.name, pattern)) names.push_back(topic.name);
    }
  } catch (const std::regex_error&) {
    return Error{Errc::invalid_argument, "'" + include + "' is not a regular expression"};
  }
  if (names.empty()) return Error{Errc::invalid_argument, "no topic fits '" + include + "'"};
  return names;
}

Result<ConsumeRequest> request_of(Session& session, const KafkaOptions& options, const Settings& client) {
  ConsumeRequest request{.follows = true, .waits_for_topics = true};
  TRY_ASSIGN(request.topics, topics_of(session, options));
  TRY_ASSIGN(const std::optional<int64_t> count, options.number("max-messages"));
  if (count && *count >= 0) request.count = *count;
  TRY_ASSIGN(const std::optional<int64_t> idle_ms, options.number("timeout-ms"));
  if (idle_ms) request.idle = std::chrono::milliseconds(*idle_ms);
  TRY_ASSIGN(const std::optional<int64_t> partition, options.number("partition"));
  if (partition) request.partitions = {static_cast<int32_t>(*partition)};
  request.group = options.has("group") ? options.get("group") : setting(client, "group.id", "");
  const bool from_beginning = options.has("from-beginning") || setting(client, "auto.offset.reset", "") == "earliest";
  request.from = {from_beginning ? Position::Kind::beginning : Position::Kind::end};
  if (options.has("offset")) {
    if (!partition) return Error{Errc::invalid_argument, "--offset needs --partition"};
    TRY_ASSIGN(request.from, parse_position(options.get("offset"), session.world().clock.wall_ms()));
  }
  if (!request.group.empty() && partition) {
    return Error{Errc::invalid_argument, "--group and --partition exclude each other"};
  }
  const std::string isolation = options.has("isolation-level") ? options.get("isolation-level")
                                                               : setting(client, "isolation.level", "read_uncommitted");
  const auto known = isolation_named(isolation);
  if (!known) {
    return Error{Errc::invalid_argument,
                 "the isolation level is read_uncommitted or read_committed, not '" + printable(isolation) + "'"};
  }
  request.isolation = *known;
  return request;
}

int run_consumer(Session& session, const KafkaOptions& options) {
  Result<Settings> format = merged(options, {"property", "formatter-property"});
  if (!format) return usage_error(session, format.error());
  if (options.has("key-deserializer")) (*format)["key.deserializer"] = options.get("key-deserializer");
  if (options.has("value-deserializer")) (*format)["value.deserializer"] = options.get("value-deserializer");
  const Result<ConsumeRequest> request = request_of(session, options, session.settings());
  if (!request) return usage_error(session, request.error());
  const Formatter formatter(*format);
  const ConsumeOutcome outcome =
      consume(session, *request, [&formatter](std::string& out, const kafka_client::ReadRecord& record) {
        formatter.append(out, record);
        return true;
      });
  session.world().err << "Processed a total of " << outcome.records << " messages" << std::endl;
  return outcome.error ? fail(session, *outcome.error) : kDone;
}

}  // namespace

void add_kafka_console(CLI::App& app, ClusterCommand& command) {
  add_kafka_script(app, command,
                   {.name = "kafka-console-producer",
                    .help = "Write the lines of standard input to a topic",
                    .options = kProducerOptions,
                    .run = &run_producer,
                    .ends_cleanly = true});
  add_kafka_script(app, command,
                   {.name = "kafka-console-consumer",
                    .help = "Print the records of topics until Ctrl-C",
                    .options = kConsumerOptions,
                    .run = &run_consumer,
                    .ends_cleanly = true});
}

}  // namespace millrace::cli
