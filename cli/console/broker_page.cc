// The part of kafka_pages.h about one broker, and about configurations.

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/kafka_client/admin/admin_requests.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/describe_log_dirs.h"
#include "cli/console/kafka_pages.h"
#include "cli/console/paging.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

Result<BrokerId> requested_broker(const console::Arguments& given) {
  const int32_t id = parse_number<int32_t>(given.text("broker")).value_or(-1);
  if (id < 0) return Error{Errc::invalid_argument, "the ID of a broker is a whole number"};
  return BrokerId(id);
}

// Returns the broker's log directories, and adds the sizes of its replicas.
PageResult read_log_directories(Session& session, BrokerId id, std::map<kafka_client::TopicPartition, int64_t>& sizes) {
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();  // all
  TRY_ASSIGN(kafka_client::Connection* const broker, session.cluster().at(id));
  TRY_ASSIGN(const auto response, broker->call(request));
  TRY(kafka_client::accepted(response, "the disks of " + name_of(id)));
  json disks = json::array();
  for (const auto& directory : response.results) {
    int64_t logs = 0;
    for (const auto& topic : directory.topics) {
      for (const auto& one : topic.partitions) {
        logs += one.partition_size;
        if (!one.is_future_key) sizes[{topic.name, PartitionIndex(one.partition_index)}] = one.partition_size;
      }
    }
    disks.push_back({{"path", directory.log_dir},
                     {"logBytes", logs},
                     {"totalBytes", directory.total_bytes},
                     {"freeBytes", directory.usable_bytes},
                     {"problem", directory.error_code == 0 ? "" : admin::words_of(directory.error_code)}});
  }
  return disks;
}

}  // namespace

PageResult broker_page(Session& session, const console::Arguments& given) {
  TRY_ASSIGN(const BrokerId id, requested_broker(given));
  TRY_ASSIGN(const kafka_client::ClusterView seen, session.cluster().view(std::nullopt));
  std::map<kafka_client::TopicPartition, int64_t> sizes;
  const PageResult disks = read_log_directories(session, id, sizes);
  struct Replica {
    kafka_client::TopicPartition key;
    const char* role;
  };
  const auto includes = [&](const auto& ids) { return std::find(ids.begin(), ids.end(), id) != ids.end(); };
  const std::string column = sorted_column(given);
  std::vector<Replica> replicas;
  std::vector<ListedRow> rows;
  for (const auto& topic : seen.topics) {
    for (const auto& one : topic.partitions) {
      if (!includes(one.replicas)) continue;
      const char* role = includes(one.in_sync) ? "Follower" : "Out of sync";
      if (one.leader == id) role = "Leader";
      if (one.leader == kNoBroker) role = "Offline";
      rows.push_back({replicas.size(), topic.name, column == "role" ? role : ""});
      replicas.push_back({{topic.name, one.index}, role});
      if (column == "size" && sizes.contains(replicas.back().key)) rows.back().number = sizes.at(replicas.back().key);
    }
  }
  PageResult page = one_page(std::move(rows), given, [&](size_t i) {
    const auto& [key, role] = replicas[i];
    return json{{"topic", key.topic},
                {"partition", key.index.value()},
                {"role", role},
                {"bytes", sizes.contains(key) ? json(sizes.at(key)) : json()}};
  });
  if (page) page->update({{"disks", disks ? *disks : json::array()}, {"problem", disks ? "" : disks.error().context}});
  return page;
}

PageResult settings_page(Session& session, const console::Arguments& given) {
  using Type = admin::ConfigResource::Type;
  constexpr int8_t kBooleanType = 1;
  admin::ConfigResource resource{Type::topic, given.text("topic")};
  if (given.has("group")) resource = {Type::group, given.text("group")};
  if (resource.name.size() > INT16_MAX) return Error{Errc::invalid_argument, "the name is longer than 32,767 bytes"};
  TRY_ASSIGN(kafka_client::Connection * broker, session.cluster().any());
  if (given.has("broker")) {  // Only a broker itself knows its configuration.
    TRY_ASSIGN(const BrokerId id, requested_broker(given));
    TRY(session.cluster().view(std::vector<std::string>{}));
    TRY_ASSIGN(broker, session.cluster().at(id));
    resource = {Type::broker, std::to_string(id.value())};
  }
  protocol::DescribeConfigsRequest request;
  request.include_documentation = true;
  kafka_client::add_resource(request, resource);
  TRY_ASSIGN(const auto response, broker->call(request));
  if (response.results.empty()) return kafka_client::unanswered(resource.to_string());
  if (resource.type == Type::group &&
      kafka_client::is_code(response.results.front().error_code, protocol::ErrorCode::invalid_request)) {
    return Error{Errc::not_found, "these brokers have no configurations for groups"};
  }
  TRY(kafka_client::accepted(response.results.front(), "the configuration of " + resource.to_string()));
  json rows = json::array();
  for (const auto& one : response.results.front().configs) {
    rows.push_back({{"key", one.name},
                    {"value", one.value ? json(*one.value) : json()},
                    {"source", int{one.config_source}},
                    {"readOnly", one.read_only},
                    {"secret", one.is_sensitive},
                    {"boolean", one.config_type == kBooleanType},
                    {"help", one.documentation.value_or("")}});
  }
  return rows;
}

}  // namespace millrace::cli
