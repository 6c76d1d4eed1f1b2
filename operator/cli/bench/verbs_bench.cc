// The options of the verb `bench`.

#include <CLI/CLI.hpp>
#include <charconv>
#include <map>

#include "operator/cli/bench/bench_run.h"
#include "operator/cli/kafka/settings.h"

namespace millrace::cli {
namespace {

using UnitFactors = std::map<std::string, int64_t, std::less<>>;

struct BenchOptions {
  BenchRequest request;
  bool creates = false;
  admin::NewTopic topic{.partitions = 12, .replicas = -1};
  std::vector<std::string> settings;  // "key=value"
};

// An option whose value is a whole number with one of some units.
struct QuantityRule {
  UnitFactors units;
  int64_t min = 0;
  int64_t max = 0;
  std::string expected;  // completes the sentence "… is not"

  std::optional<int64_t> parse(std::string_view text) const {
    int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const auto unit = units.find(text.substr(static_cast<size_t>(end - text.data())));
    if (error != std::errc() || unit == units.end() || number < 0 || number > max / unit->second) return std::nullopt;
    return number * unit->second >= min ? std::optional(number * unit->second) : std::nullopt;
  }
};

CLI::Option* add_quantity(CLI::App* verb, const std::string& name, const std::string& help, const QuantityRule& rule,
                          const std::function<void(int64_t)>& set) {
  return verb
      ->add_option_function<std::string>(
          name, [rule, set](const std::string& text) { set(rule.parse(text).value_or(rule.min)); }, help)
      ->check([rule](const std::string& text) { return rule.parse(text) ? "" : text + " is not " + rule.expected; });
}

int bench(Session& session, const BenchOptions& options) {
  constexpr double kSkewMax = 10;
  BenchRequest request = options.request;
  // The comparison also refuses NaN.
  if (!(request.workload.skew >= 0 && request.workload.skew <= kSkewMax)) {
    return usage_error(session, {Errc::invalid_argument, "--skew must be between 0 and 10"});
  }
  if (options.creates) {
    const Result<std::map<std::string, std::string>> config = settings_of(options.settings);
    if (!config) return usage_error(session, config.error());
    request.create = options.topic;
    request.create->name = request.workload.topic;
    request.create->config = *config;
  }
  return run_bench(session, request);
}

void add_workload_options(CLI::App* verb, Workload& workload) {
  constexpr int64_t kBytesMax = 16 << 20, kSecondsMax = int64_t{365} * 24 * 3600;
  const UnitFactors sizes{{"", 1}, {"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}};
  const UnitFactors times{{"", 1}, {"s", 1}, {"m", 60}, {"h", 3600}};
  add_quantity(verb, "--rate", "Records per second, such as 500 or 20k. Default: as many as each broker accepts",
               {{{"", 1}, {"k", 1'000}, {"M", 1'000'000}}, 1, 1'000'000'000, "a rate between 1 and 1000M"},
               [&workload](int64_t rate) { workload.rate = rate; })
      ->type_name("N");
  workload.duration = std::chrono::minutes(1);
  add_quantity(verb, "-d,--duration", "Time to run, such as 30s, 5m or 1h; 0 runs until Ctrl-C. Default: 1m",
               {times, 0, kSecondsMax, "a time such as 30s, 5m or 1h, of at most a year"},
               [&workload](int64_t seconds) {
                 workload.duration = seconds == 0 ? kEndless : Duration(std::chrono::seconds(seconds));
               })
      ->type_name("TIME");
  add_quantity(verb, "-s,--record-size", "Size of each record's value, such as 100 or 4KiB. Default: 1000",
               {sizes, 0, kBytesMax, "a size such as 100 or 4KiB, of at most 16MiB"},
               [&workload](int64_t bytes) { workload.record_bytes = static_cast<size_t>(bytes); })
      ->type_name("BYTES");
  verb->add_option("--skew", workload.skew,
                   "Zipf exponent of the partitions' shares: with 1, partition 0 gets twice the records of partition "
                   "1. Default: 0, equal shares")
      ->type_name("EXPONENT");
  one_of(verb->add_option_function<std::string>(
             "--acks", [&workload](const std::string& word) { workload.waits_for_all_replicas = word == "all"; },
             "Wait for all in-sync replicas, or for the leader only. Default: all"),
         {"all", "1"});
  add_quantity(verb, "--batch-size", "Largest record batch. Default: 64KiB",
               {sizes, 1, kBytesMax, "a size such as 16KiB, between 1 and 16MiB"},
               [&workload](int64_t bytes) { workload.batch_bytes = static_cast<size_t>(bytes); })
      ->type_name("BYTES");
  add_quantity(verb, "--linger", "With --rate, milliseconds that a record may wait for others. Default: 5",
               {{{"", 1}, {"ms", 1}}, 0, 1'000, "a number of milliseconds between 0 and 1000"},
               [&workload](int64_t time) { workload.linger = std::chrono::milliseconds(time); })
      ->type_name("MS");
  add_quantity(verb, "--connections", "Connections to each broker, with one request at a time on each. Default: 4",
               {{{"", 1}}, 1, 64, "a number between 1 and 64"},
               [&workload](int64_t count) { workload.connections = static_cast<size_t>(count); })
      ->type_name("N");
  add_quantity(verb, "--timeout", "Time for which records are retried before they count as failed. Default: 1m",
               {times, 1, 3'600, "a time between 1s and 1h"},
               [&workload](int64_t seconds) { workload.timeout = std::chrono::seconds(seconds); })
      ->type_name("TIME");
}

void add_creation_options(CLI::App* verb, BenchOptions& options) {
  CLI::Option* const create = verb->add_flag("--create", options.creates, "Create the topic unless it exists");
  verb->add_option("-p,--partitions", options.topic.partitions, "Partitions of a new topic. Default: 12")
      ->check(CLI::Range(1, INT32_MAX).description(""))
      ->needs(create);
  verb->add_option("-r,--replicas", options.topic.replicas, "Replicas of a new topic. Default: that of the brokers")
      ->check(CLI::Range(1, INT16_MAX).description(""))
      ->needs(create);
  verb->add_option("--set", options.settings, "Configuration of a new topic. Repeat it for several keys")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false)
      ->needs(create);
}

}  // namespace

void add_bench_verb(CLI::App& app, ClusterCommand& command) {
  const auto options = std::make_shared<BenchOptions>();
  CLI::App* const verb =
      add_verb(app, command, "bench", "Write load to a topic of any Kafka cluster, and show throughput and latency",
               [options](Session& session) { return bench(session, *options); });
  end_cleanly(verb, command);
  verb->add_option("topic", options->request.workload.topic, "It gets records with random values")
      ->required()
      ->type_name("TOPIC");
  add_workload_options(verb, options->request.workload);
  verb->add_flag("--consume", options->request.consumes, "Also read the records, and show the end-to-end latency");
  add_creation_options(verb, *options);
  add_json_option(verb, command);
}

}  // namespace millrace::cli
