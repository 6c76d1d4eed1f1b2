// The verb `slow`: reads the page /slow of each broker, and prints the slowest requests of all.

#include <algorithm>
#include <iomanip>
#include <nlohmann/json.hpp>
#include <ostream>
#include <sstream>

#include <httplib.h>

#include "broker/base/host_port.h"
#include "operator/cli/output/outcomes.h"
#include "operator/cli/output/table.h"
#include "operator/cli/output/text.h"
#include "operator/cli/output/views.h"
#include "operator/cli/verbs.h"
#include "operator/desired/names.h"
#include "operator/kube/http/api_client.h"
#include "operator/kube/time.h"

namespace millrace::cli {
namespace {

using kube::Json;

constexpr const char* kSlowPath = "/slow";
constexpr std::chrono::seconds kPageTimeout{5};
constexpr size_t kPageBytesMax = 1 << 20;
constexpr const char* kNoSlowPage =
    "the answer is not a list of slow requests; the address must be the millrace.http.listener of a broker that has "
    "the page /slow";

// The text of each broker's page, with the name of its source.
using Pages = std::vector<std::pair<std::string, Result<std::string>>>;

struct SlowRow {
  double delay_ms = 0;
  std::vector<std::string> cells;
  Json request;
};

Result<std::string> read_page(const std::string& address) {
  const std::optional<HostPort> at = parse_host_port(address);
  if (!at) return Error{Errc::not_found, "the broker has no address yet"};
  httplib::Client client(at->host, at->port);
  client.set_connection_timeout(kPageTimeout);
  client.set_read_timeout(kPageTimeout);
  std::string text;
  const httplib::Result answer = client.Get(
      kSlowPath, [&text](const char* bytes, size_t size) { return text.append(bytes, size).size() <= kPageBytesMax; });
  if (!answer)
    return Error{Errc::connection_refused,
                 "no HTTP answer; check that the broker runs and that its millrace.http.listener is " + address};
  return text;
}

std::string milliseconds_text(const Json& value) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(1) << value.get<double>();
  return text.str();
}

Result<std::vector<SlowRow>> parse_page(const Result<std::string>& text) {
  TRY(text);
  std::vector<SlowRow> rows;
  try {
    const Json page = Json::parse(*text);
    for (const Json& request : page.at("requests")) {
      std::vector<std::string> cells{kube::time_text(request.at("timestamp").get<Timestamp>()),
                                     request.at("broker").dump(), request.at("api").get<std::string>(),
                                     milliseconds_text(request.at("delayMs"))};
      for (const char* stage : {"receive", "handle", "wait", "queue", "send"})
        cells.push_back(milliseconds_text(request.at("stagesMs").at(stage)));
      cells.push_back(request.at("client").get<std::string>());
      cells.push_back(request.at("address").get<std::string>());
      const char* const note = request.at("throttleMs").get<int64_t>() > 0 ? "throttled" : "";
      cells.emplace_back(request.at("complete").get<bool>() ? note : "disconnected");
      rows.push_back({request.at("delayMs").get<double>(), std::move(cells), request});
    }
  } catch (const Json::exception&) {
    return Error{Errc::malformed, kNoSlowPage};
  }
  return rows;
}

// A broker that does not answer makes the verb fail, but the requests of the others are printed.
int print_slowest(World& world, const CommandLine& line, const Pages& pages) {
  int code = kDone;
  std::vector<SlowRow> rows;
  for (const auto& [source, text] : pages) {
    const Result<std::vector<SlowRow>> more = parse_page(text);
    if (more) {
      rows.insert(rows.end(), more->begin(), more->end());
    } else {
      code = fail(world, source + ": " + printable(more.error().context));
    }
  }
  std::sort(rows.begin(), rows.end(), [](const SlowRow& a, const SlowRow& b) { return a.delay_ms > b.delay_ms; });
  rows.resize(std::min(rows.size(), line.limit));
  Json all = Json::array();
  Table table(
      {"TIME", "BROKER", "API", "DELAY-MS", "RECEIVE", "HANDLE", "WAIT", "QUEUE", "SEND", "CLIENT", "ADDRESS", "NOTE"});
  for (SlowRow& row : rows) {
    all.push_back(std::move(row.request));
    table.add(std::move(row.cells));
  }
  if (line.output == Output::json) {
    print_json(world.out, all);
  } else if (!table.empty()) {
    table.drop_empty_columns();
    table.print(world.out);
  } else if (code == kDone) {
    world.out << "The brokers have had no requests in the last minutes.\n";
  }
  return code;
}

Result<ClusterView> chosen_cluster(const CommandLine& line, kube::Client& kube) {
  TRY_ASSIGN(std::vector<ClusterView> clusters, view_clusters(kube, line.name_space, /*is_running=*/true));
  std::erase_if(clusters, [&](const ClusterView& one) { return !line.name.empty() && one.name != line.name; });
  if (clusters.size() == 1) return std::move(clusters.front());
  const std::string what = !clusters.empty() ? "several clusters; name one, such as " + clusters.front().name
                                             : "no KafkaCluster" + (line.name.empty() ? "" : " " + line.name);
  return Error{Errc::not_found, "namespace " + line.name_space + " has " + what};
}

}  // namespace

int slow_at_addresses(World& world, const CommandLine& line) {
  Pages pages;
  for (const std::string& address : line.addresses) pages.emplace_back(address, read_page(address));
  return print_slowest(world, line, pages);
}

int slow(World& world, const CommandLine& line, kube::Client& kube, kube::http::ApiClient* proxy) {
  const Result<ClusterView> cluster = chosen_cluster(line, kube);
  if (!cluster) return fail(world, cluster.error().context);
  if (cluster->brokers.empty()) return fail(world, "KafkaCluster " + cluster->name + " has no brokers yet");
  Pages pages;
  for (const BrokerView& broker : cluster->brokers) {
    pages.emplace_back(broker.pod, proxy == nullptr ? read_page(broker.http)
                                                    : proxy->read_from_pod({"Pod", cluster->name_space, broker.pod},
                                                                           desired::kHttpPort, kSlowPath));
  }
  return print_slowest(world, line, pages);
}

}  // namespace millrace::cli
