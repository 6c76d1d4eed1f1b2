#include "tests/sim/mirror/registrations.h"

#include <nlohmann/json.hpp>

#include "broker/protocol/messages/call_registry.h"

namespace millrace::sim {
namespace {

protocol::CallRegistryRequest registry_request(const char* method, std::string target, const std::string& body) {
  protocol::CallRegistryRequest request;
  request.method = method;
  request.target = std::move(target);
  request.body = Bytes::copy_of(body);
  return request;
}

}  // namespace

Registrations::Work Registrations::register_one(Site& site, PatientClient& client) {
  const std::string name = "S" + std::to_string(++sent_) + "_";
  const int64_t forces = forces_;
  const nlohmann::json body{{"schema", R"({"type":"fixed","size":1,"name":")" + name + "\"}"}};
  const auto request = registry_request("POST", "/subjects/" + name + "/versions", body.dump());
  const auto response = co_await client.call(site.any_node().id(), 0, request);
  if (!response || response->http_status != 200) co_return {};
  const int64_t id = nlohmann::json::parse(response->body.text()).at("id");
  site.world().trace.count("mirror: schemas registered");
  if (!names_.emplace(id, name).second)
    site.world().trace.violation("an ID means one schema", std::to_string(id) + " in " + site.name());
  if (forces == forces_ && forces % 2 == 0) lasting_.insert(id);
  co_return {};
}

io::Task<int> Registrations::look_up(Site& site, PatientClient& client, int64_t id) {
  const auto request = registry_request("GET", "/schemas/ids/" + std::to_string(id), "");
  const auto response = co_await client.call(site.any_node().id(), 0, request);
  if (!response) co_return 0;
  if (response->http_status == 200 && response->body.text().find(names_.at(id)) == std::string_view::npos)
    site.world().trace.violation("an ID means one schema", std::to_string(id) + " in " + site.name());
  co_return response->http_status;
}

Registrations::Work Registrations::register_first(Site& primary, PatientClient& client) {
  client.begin("registers the first schema");
  while (names_.empty()) {
    co_await register_one(primary, client);
    co_await client.pause();
  }
  co_return {};
}

Registrations::Work Registrations::run(Site& site) {
  PatientClient& client = site.new_client("schemas");
  while (!is_stopping_) {
    // Otherwise the standby would create a registry of its own.
    if (site.image().find_topic(kSchemasTopic) != nullptr) co_await register_one(site, client);
    const auto skipped = static_cast<std::ptrdiff_t>(site.world().random.below(names_.size()));
    co_await look_up(site, client, std::next(names_.begin(), skipped)->first);
    co_await client.pause(some_ms(site.world(), 100, 900));
  }
  co_return {};
}

void Registrations::note_force(bool is_under_way) {
  if (is_under_way != (forces_ % 2 == 1)) ++forces_;
  lasting_.clear();
}

Registrations::Work Registrations::expect_all(Site& primary, PatientClient& client) {
  client.begin("asks the new primary for the schemas");
  for (std::set<int64_t> left = lasting_; !left.empty();) {
    const int status = co_await look_up(primary, client, *left.rbegin());
    if (status == 404)
      primary.world().trace.violation("a planned switch loses no schema", std::to_string(*left.rbegin()));
    if (status == 200) {
      left.erase(std::prev(left.end()));
    } else {
      co_await client.pause();
    }
  }
  co_return {};
}

}  // namespace millrace::sim
