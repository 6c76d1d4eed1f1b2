// The verbs `records produce` and `records consume`.

#include <cerrno>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/base/cli11.h"
#include "cli/base/quantities.h"
#include "cli/browse/key_partitions.h"
#include "cli/records/help.h"
#include "cli/records/produce.h"
#include "cli/records/record_printer.h"
#include "cli/records/share_consume.h"
#include "cli/records/verbs.h"
#include "cli/session/admin_verb.h"
#include "cli/session/registry_choice.h"
#include "operator/kube/time.h"

namespace millrace::cli {

namespace {

Result<std::unique_ptr<browse::Registry>> record_schemas(Session& session, const RegistryChoice& choice) {
  TRY_ASSIGN(schema_client::Client client, registry_of(session, choice));
  return browse::Registry::over(std::move(client), session.world().clock, /*is_built_in=*/choice.url.empty());
}

void add_format_options(CLI::App* verb, browse::Format& key, browse::Format& value, const char* raw_help) {
  CLI::Option* const raw = verb->add_flag(
      "--raw", [&key, &value](int64_t) { key = value = browse::Format::text; }, raw_help);
  for (browse::Format* const format : {&key, &value}) {
    const std::string side = format == &key ? "key" : "value";
    verb->add_option_function<std::string>(
            "--" + side + "-format", [format](const std::string& name) { *format = *browse::format_named(name); },
            "How " + side + "s are serialized: auto, text, schema, short, int, long, float or double. Default: auto")
        ->type_name("FORMAT")
        ->check(CLI::IsMember({"auto", "text", "schema", "short", "int", "long", "float", "double"}).description(""))
        ->excludes(raw);
  }
}

void add_encoding_options(CLI::App* verb, const std::string& side, browse::Encoding& how) {
  CLI::Option* const subject =
      add_text_option(verb, "--" + side + "-subject", how.subject, "SUBJECT",
                      "Encode " + side + "s with this subject's latest schema. Default: TOPIC-" + side)
          ->excludes("--raw");
  const std::string id = "--" + side + "-schema-id";
  verb->add_option_function<std::string>(
          id,
          [&how, id](const std::string& text) {
            how.id = browse::parse_schema_id(text);
            if (!how.id) throw CLI::ValidationError(id, "write a positive number or a GUID");
          },
          "Encode " + side + "s with this schema instead")
      ->type_name("ID")
      ->excludes(subject)
      ->excludes("--raw");
  add_text_option(verb, "--" + side + "-type", how.type, "NAME",
                  "The Protobuf message, or the branch of an Avro union, of " + side + "s")
      ->excludes("--raw");
}

struct ProduceOptions {
  RegistryChoice registry;
  ProduceRequest request;
  ParseRules rules;
  std::vector<std::string> headers;
  std::string time;
  int32_t partition = -1;
};

std::string count_words(int64_t records) { return std::to_string(records) + (records == 1 ? " record" : " records"); }

int produce(Session& session, const ProduceOptions& options) {
  ProduceRequest request = options.request;
  ParseRules rules = options.rules;
  kafka_client::NewRecord& defaults = rules.defaults;
  if (rules.key_separator && rules.key_separator->empty()) {
    return usage_error(session, {Errc::invalid_argument, "the key separator is empty"});
  }
  if (rules.key_separator == "\\t") rules.key_separator = "\t";  // as people write it in single quotes
  for (const std::string& header : options.headers) {
    const size_t at = header.find('=');
    if (at == std::string::npos)
      return usage_error(session, {Errc::invalid_argument, "header '" + header + "' is not of the form name=value"});
    defaults.headers.emplace_back(header.substr(0, at), header.substr(at + 1));
  }
  if (!options.time.empty()) {
    const Result<Position> time = parse_position(options.time, session.world().clock.wall_ms());
    const bool is_time = time && time->kind == Position::Kind::time;
    const bool is_number = time && time->kind == Position::Kind::offset;
    if (!is_time && !is_number) {
      return usage_error(session,
                         {Errc::invalid_argument,
                          "--timestamp takes a time such as 2026-12-24T07:00:00Z, or milliseconds since 1970"});
    }
    defaults.timestamp = time->value;
  }
  if (options.partition >= 0) defaults.partition = PartitionIndex(options.partition);
  request.skips_blank = true;
  if (request.is_one) {
    rules.format = RecordFormat::text;
    rules.key_separator.reset();
  }
  const auto registry = record_schemas(session, options.registry);
  if (!registry) return usage_error(session, registry.error());
  browse::Encoder encoder(**registry, request.producer.topic);
  rules.encoder = &encoder;
  request.parse = [&rules](std::string_view line) { return parse_record(line, rules); };
  const ProduceOutcome outcome = produce(session, request);
  if (!encoder.bypassed().empty()) {
    print_warning(session, "records without a schema were copied as they are, although the subject " +
                               encoder.bypassed() +
                               " exists; --key-format schema and --value-format schema encode such records");
  }
  errno = 0;
  if (session.is_json()) {
    session.world().out << nlohmann::json{{"topic", request.producer.topic}, {"records", outcome.records}}.dump()
                        << std::endl;
  } else if (!outcome.error || outcome.records > 0) {
    session.world().out << count_words(outcome.records) << " written to " << request.producer.topic << std::endl;
  }
  if (outcome.error) return fail(session, *outcome.error);
  return errno == EPIPE ? kDone : after_output(session.world().out, session.world().err, kDone);
}

struct ConsumeOptions {
  ConsumeRequest request;
  std::string from, until;
  RegistryChoice registry;
  RecordPrinter::Options print;
  std::vector<std::pair<std::string, std::string>> filters;  // see browse::make_filter()
  bool reads_all_partitions = false;
  std::vector<std::string> fields;
  int64_t idle_ms = -1;
  std::string share_group;
  ShareOptions share;
  bool releases = false;
  bool rejects = false;
};

void choose_fields(const std::vector<std::string>& fields, PrintRules& rules) {
  const auto has = [&](const char* name) { return std::find(fields.begin(), fields.end(), name) != fields.end(); };
  rules.with_topic = has("topic");
  rules.with_partition = has("partition");
  rules.with_offset = has("offset");
  rules.with_time = has("time");
  rules.with_headers = has("headers");
  rules.with_key = has("key");
}

Status choose_range(const ConsumeOptions& options, Timestamp now, ConsumeRequest& request) {
  if (!options.from.empty()) {
    TRY_ASSIGN(request.from, parse_position(options.from, now));
    if (request.from.kind == Position::Kind::end) request.follows = true;
  }
  if (options.until.empty()) return ok();
  TRY_ASSIGN(const Position until, parse_position(options.until, now));
  const bool is_time = until.kind == Position::Kind::time;
  if (request.follows && !is_time)
    return Error{Errc::invalid_argument, "while it waits for new records, --until takes only a time"};
  if (until.kind == request.from.kind && (is_time || until.kind == Position::Kind::offset) &&
      until.value < request.from.value)
    return Error{Errc::invalid_argument, "--until is before --from"};
  if (until.value <= now) request.follows = false;
  request.until = until;
  return ok();
}

void narrow_to_key(Session& session, browse::Registry& registry, browse::Format format, const std::string& key,
                   ConsumeRequest& request) {
  if (request.topics.size() != 1 || !request.partitions.empty() || !request.group.empty() || request.follows) return;
  const auto source = browse::TopicSource::open(session.cluster(), request.topics[0]);
  if (!source) return;  // The reading retries, or reports the error.
  const browse::KeyPartitions found = browse::key_partitions(*source, &registry, request.topics[0], format, key);
  request.partitions.assign(found.partitions.begin(), found.partitions.end());
  if (found.note.empty()) return;
  session.world().err << "millrace: " << found.note
                      << (found.partitions.empty() ? "" : " --all-partitions also reads the others.") << std::endl;
}

int consume(Session& session, const ConsumeOptions& options) {
  ConsumeRequest request = options.request;
  if (const Status range = choose_range(options, session.world().clock.wall_ms(), request); !range)
    return usage_error(session, range.error());
  if (options.idle_ms >= 0) request.idle = std::chrono::milliseconds(options.idle_ms);
  const auto registry = record_schemas(session, options.registry);
  if (!registry) return usage_error(session, registry.error());
  RecordPrinter::Options print = options.print;
  choose_fields(options.fields, print.rules);
  print.rules.is_terminal = session.world().is_terminal;
  for (const auto& [kind, match] : options.filters) {
    const Result<browse::Filter> filter =
        match.empty() ? Error{Errc::invalid_argument, "a filter is empty"} : browse::make_filter(kind, match);
    if (!filter) return usage_error(session, filter.error());
    print.filters.push_back(*filter);
    if (kind == "exact" && !options.reads_all_partitions) narrow_to_key(session, **registry, print.key, match, request);
  }
  RecordPrinter printer(registry->get(), std::move(print),
                        [&session](const std::string& text) { print_warning(session, text); });
  const AppendRecord append = [&printer](std::string& out, const kafka_client::ReadRecord& record) {
    return printer.append(out, record);
  };
  const bool is_shared = !options.share_group.empty();
  if (is_shared) request.group = options.share_group;
  ShareOptions share = options.share;
  if (options.releases) share.acknowledgement = kafka_client::Acknowledgement::release;
  if (options.rejects) share.acknowledgement = kafka_client::Acknowledgement::reject;
  const ConsumeOutcome outcome =
      is_shared ? consume_shared(session, request, share, append) : consume(session, request, append);
  if (outcome.is_idle) {
    return fail(session, {Errc::timed_out, "no record arrived within " + std::to_string(options.idle_ms) + " ms"});
  }
  return outcome.error ? fail(session, *outcome.error) : kDone;
}

void add_produce(CLI::App& records, ClusterCommand& command) {
  const auto options = std::make_shared<ProduceOptions>();
  CLI::App* const verb = add_verb(records, command, "produce",
                                  "Write the lines of a file or of standard input to a topic, one record each",
                                  [options](Session& session) { return produce(session, *options); });
  end_cleanly(verb, command);
  ProduceRequest& request = options->request;
  verb->add_option("topic", request.producer.topic)->required()->type_name("TOPIC");
  verb->add_option("-f,--file", request.file, "Read this file instead of standard input")->type_name("FILE");
  one_of(verb->add_option_function<std::string>(
             "-i,--input", [options](const std::string& name) { options->rules.format = *record_format_of(name); },
             "Format of lines. Default: text"),
         {"text", "json", "hex", "base64"});
  verb->add_option("-K,--key-separator", options->rules.key_separator, "Text between key and value on each line")
      ->type_name("TEXT");
  verb->add_option("-k,--key", options->rules.defaults.key, "Key of all records")->type_name("TEXT");
  verb->add_option("-H,--header", options->headers, "Header of all records. Repeat it for several headers")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  verb->add_option("-p,--partition", options->partition,
                   "Partition of all records. Default: chosen by key, as Java clients do")
      ->check(CLI::Range(0, INT32_MAX).description(""));
  verb->add_option("--timestamp", options->time, "Time of all records. Default: now")->type_name("TIME");
  verb->add_flag("--repartition", options->rules.ignores_partitions,
                 "Choose partitions by key, not as JSON records say");
  verb->add_flag("--one", request.is_one, "Write the whole input as one record");
  one_of(verb->add_option_function<std::string>(
             "-z,--compression", [&request](const std::string& name) { request.producer.codec = *codec_named(name); },
             "Compression. Default: none"),
         {"none", "gzip", "snappy", "lz4", "zstd"});
  verb->add_flag(
      "--leader-only", [&request](int64_t) { request.producer.waits_for_all_replicas = false; },
      "Wait for the leader only, not for all in-sync replicas");
  add_format_options(verb, options->rules.key.format, options->rules.value.format,
                     "Write keys and values as they are, even if the topic has a schema");
  add_encoding_options(verb, "key", options->rules.key);
  add_encoding_options(verb, "value", options->rules.value);
  add_registry_options(verb, options->registry);
  add_json_option(verb, command);
}

void add_filter_options(CLI::App* verb, ConsumeOptions& options) {
  const auto add = [&](const char* name, const char* kind, const char* type, const char* help) {
    return verb
        ->add_option_function<std::string>(
            name, [&options, kind](const std::string& match) { options.filters.emplace_back(kind, match); }, help)
        ->type_name(type);
  };
  CLI::Option* const key = add("-k,--key", "exact", "KEY", "Only records with exactly this key");
  verb->add_flag("--all-partitions", options.reads_all_partitions, "Look for the key in all partitions")->needs(key);
  add("-H,--header", "header", "NAME[=VALUE]", "Only records with this header");
  add("--contains", "text", "TEXT", "Only records with this text in the key, the value or a header");
  add("--regex", "regex", "RE2", "Only records whose key or value matches this regular expression");
  add("--where", "field", "CONDITION",
      "Only records whose value meets a condition, such as 'total > 10 and state = paid'");
}

void add_consume(CLI::App& records, ClusterCommand& command) {
  const auto options = std::make_shared<ConsumeOptions>();
  CLI::App* const verb = add_verb(records, command, "consume", "Print the records of topics, until their current end",
                                  [options](Session& session) { return consume(session, *options); });
  end_cleanly(verb, command);
  ConsumeRequest& request = options->request;
  verb->add_option("topics", request.topics, "Names of topics")->required()->type_name("TOPIC");
  verb->add_option(
          "--from", options->from,
          "Where to begin: beginning, end, an offset, -N for the last N records of each partition, a time such as "
          "2026-12-24T07:00:00Z, or 15m for 15 minutes ago. Default: beginning")
      ->type_name("POSITION");
  add_text_option(verb, "--until", options->until, "POSITION",
                  "Stop each partition before this time or offset, which is written as for --from");
  verb->add_flag("--follow", request.follows, "Wait for new records until Ctrl-C");
  verb->add_option("-n,--count", request.count, "Stop after this number of records")
      ->check(CLI::Range(int64_t{1}, INT64_MAX).description(""));
  verb->add_option("-p,--partition", request.partitions, "Only this partition. Repeat it for several partitions")
      ->check(CLI::Range(0, INT32_MAX).description(""))
      ->allow_extra_args(false);
  verb->add_option("-g,--group", request.group, "Read as a member of this consumer group, and commit")
      ->type_name("GROUP");
  one_of(verb->add_option_function<std::string>(
             "--isolation-level", [&request](const std::string& name) { request.isolation = *isolation_named(name); },
             "Whether to leave out records of transactions that are open or were aborted. Default: read_uncommitted"),
         {"read_uncommitted", "read_committed"});
  one_of(
      verb->add_option_function<std::string>(
          "-o,--output", [options](const std::string& name) { options->print.rules.format = *record_format_of(name); },
          "Format of records, one on a line. Default: text"),
      {"text", "json", "hex", "base64"});
  verb->add_option("-w,--with", options->fields,
                   "Fields before the value: topic, partition, offset, time, headers, key")
      ->type_name("FIELD[,…]")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"topic", "partition", "offset", "time", "headers", "key"}).description(""));
  add_time_option(verb, "--idle-timeout", "Fail if no record arrives for this time, such as 500ms or 30s",
                  {.bare = std::chrono::milliseconds(1)},
                  [options](std::chrono::milliseconds time) { options->idle_ms = time.count(); });
  add_filter_options(verb, *options);
  add_format_options(verb, options->print.key, options->print.value, "Print keys and values without decoding them");
  add_registry_options(verb, options->registry);
  CLI::Option* const shared = add_text_option(verb, "--share-group", options->share_group, "GROUP",
                                              "Read as a member of this share group, and accept the printed records");
  shared->excludes("--group", "--from", "--partition", "--isolation-level");
  for (const char* const other : {"--until", "--key", "--header", "--contains", "--regex", "--where"})
    shared->excludes(other);
  verb->add_option("--max-records", options->share.records_max,
                   "Fetch at most this number of a share group's records at a time. Default: 500")
      ->check(CLI::Range(1, 10'000).description(""))
      ->needs(shared);
  verb->add_flag("--reject", options->rejects, "Reject the printed records instead")->needs(shared);
  verb->add_flag("--release", options->releases,
                 "Release the printed records at the end instead. This counts as a delivery")
      ->needs(shared)
      ->excludes("--reject", "--follow");
}

}  // namespace

void add_records_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* const records = add_parent_verb(app, "records", "Write and read records of any Kafka cluster");
  add_produce(*records, command);
  add_consume(*records, command);
  add_help(app, kRecordsHelp);
}

}  // namespace millrace::cli
