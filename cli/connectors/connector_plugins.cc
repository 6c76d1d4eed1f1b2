// The verb `connector plugins`.

#include "broker/base/strings.h"
#include "cli/connectors/worker_link.h"
#include "cli/output/outcomes.h"
#include "cli/output/table.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

namespace {

Result<kube::ObjectKey> chosen_connect(const ConnectorCall& call) {
  const std::string& name_space = call.line.name_space;
  if (!call.line.name.empty()) return kube::ObjectKey{"KafkaConnect", name_space, call.line.name};
  const Result<std::vector<kube::Object>> all = call.kube.list("KafkaConnect", name_space, {});
  if (!all && all.error().code != Errc::not_found) return Error{Errc::io, all.error().to_string()};
  if (!all || all->empty()) return Error{Errc::not_found, "namespace " + name_space + " has no KafkaConnect"};
  if (all->size() == 1) return all->front().key();
  return misuse("name one of the KafkaConnects: " +
                join(*all, ", ", [](const kube::Object& one) { return one.name(); }));
}

}  // namespace

Result<int> list_connector_plugins(const ConnectorCall& call) {
  TRY_ASSIGN(const kube::ObjectKey connect, chosen_connect(call));
  TRY_ASSIGN(const WorkerLink link, link_to_worker(call, connect));
  const auto plugins = kafka_connect::read_plugins(link.rest, call.options.lists_all);
  if (!plugins) return link.shown_error(plugins.error());
  Table table({"CLASS", "TYPE", "VERSION"});
  kube::Json rows = kube::Json::array();
  for (const api::ConnectorPlugin& one : *plugins) {
    const std::vector cells{link.shown_name(one.class_name), link.shown_name(one.type), link.shown_name(one.version)};
    table.add(cells);
    rows.push_back({{"class", cells[0]}, {"type", cells[1]}, {"version", cells[2]}});
  }
  if (call.is_json()) {
    print_json(call.world.out, rows);
  } else {
    table.print(call.world.out);
  }
  return kDone;
}

}  // namespace millrace::cli
