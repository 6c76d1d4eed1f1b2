#include "broker/mirror/source/source.h"

#include <algorithm>

#include "broker/kafka_client/error_words.h"
#include "broker/kafka_client/features.h"
#include "broker/metadata/image/features.h"
#include "broker/protocol/messages/fetch.h"
#include "broker/protocol/messages/list_offsets.h"
#include "broker/protocol/messages/metadata.h"

namespace millrace::mirror {
namespace {

using kafka_client::AsyncConnection;
using protocol::ErrorCode;

protocol::MetadataRequest metadata_request(const std::optional<std::vector<std::string>>& topics) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  if (!topics) return request;
  request.topics.emplace();
  for (const std::string& name : *topics) request.topics->emplace_back().name = name;
  return request;
}

SourceTopic topic_of(const protocol::MetadataResponse::MetadataResponseTopic& told) {
  SourceTopic topic{.id = told.topic_id, .error = code_of(told.error_code)};
  topic.partitions.resize(told.partitions.size());
  for (const auto& partition : told.partitions) {
    const auto index = static_cast<size_t>(partition.partition_index);
    if (index >= topic.partitions.size()) return {.id = told.topic_id, .error = ErrorCode::invalid_partitions};
    topic.partitions[index] = {BrokerId{std::max(partition.leader_id, -1)},
                               LeaderEpoch{std::max(partition.leader_epoch, -1)}};
  }
  if (topic.partitions.empty() && topic.error == ErrorCode::none) topic.error = ErrorCode::leader_not_available;
  return topic;
}

}  // namespace

Status check_code(int16_t error, const std::string& subject, const std::optional<std::string>& message) {
  const ErrorCode code = code_of(error);
  if (code == ErrorCode::none) return ok();
  const bool is_denied = code == ErrorCode::topic_authorization_failed ||
                         code == ErrorCode::group_authorization_failed ||
                         code == ErrorCode::cluster_authorization_failed;
  return Error{is_denied ? Errc::permission_denied : Errc::io, subject + ": " + admin::words_of(error, message)};
}

const SourceTopic* SourceView::find(const std::string& name, const Uuid& id) const {
  const auto found = topics.find(name);
  // A source that is upgraded gives IDs to its topics.
  const bool is_same = found != topics.end() && (id.is_zero() || found->second.id == id);
  return is_same && found->second.error == ErrorCode::none ? &found->second : nullptr;
}

bool SourceView::lacks(const std::string& name, const Uuid& id) const {
  const auto found = topics.find(name);
  if (found == topics.end() || find(name, id) != nullptr) return false;
  return found->second.error == ErrorCode::none || found->second.error == ErrorCode::unknown_topic_or_partition;
}

void Source::follow_rights_of(const std::string& mirror) {
  const metadata::ImagePointer image = context_.image();
  const Mirror* const found = find_mirror(*image, mirror);
  tenants_mirror_ = access_->spec.tenant_prefixes ? mirror : "";
  was_paused_ = found != nullptr && found->is_paused;
}

Status Source::check_rights() {
  if (tenants_mirror_.empty()) return ok();
  const metadata::ImagePointer image = context_.image();
  const Mirror* const mirror = find_mirror(*image, tenants_mirror_);
  if (mirror == nullptr || mirror->properties != access_->properties || (mirror->is_paused && !was_paused_))
    return Error{Errc::conflict, "the mirror has changed while it waited for its source"};
  was_paused_ = mirror->is_paused;
  return ok();
}

void Source::use(AccessPointer access) {
  tenants_mirror_.clear();
  if (access == access_) return;
  if (access == nullptr || access_ == nullptr || access->spec.addresses != access_->spec.addresses) brokers_.clear();
  access_ = std::move(access);
  connections_.clear();
}

void Source::set_brokers(std::map<BrokerId, io::Endpoint> brokers) {
  brokers_ = std::move(brokers);
  std::erase_if(connections_, [this](const auto& each) {
    const auto found = brokers_.find(each.first);
    return each.first != kAnyBroker && (found == brokers_.end() || found->second != each.second->codec().address());
  });
}

Task<Result<std::unique_ptr<AsyncConnection>>> Source::open(io::Endpoint address) {
  auto connection = std::make_unique<AsyncConnection>(access_->transport, *context_.clock, address);
  CO_TRY(co_await connection->open());
  connection->codec().assume_support(protocol::ApiKey::manage_mirrors, {0, 0});  // see has_mirrors()
  const protocol::MetadataRequest request = metadata_request(std::vector<std::string>());
  CO_TRY_ASSIGN(const protocol::MetadataResponse response, co_await connection->call(request));
  const std::string cluster = response.cluster_id.value_or("");
  if (access_->cluster_id.empty() || cluster == access_->cluster_id) co_return std::move(connection);
  co_return Error{Errc::cluster_mismatch, "another cluster answers at " + address.to_string() + ": its ID is " +
                                              cluster + ", and that of the source is " + access_->cluster_id};
}

Task<Result<AsyncConnection*>> Source::connect(BrokerId broker) {
  constexpr size_t kAttemptsMax = 3;
  // After a timeout or a long pause, a firewall may have dropped all connections. Each would cost a timeout of its own.
  constexpr Duration kIdleMax = std::chrono::seconds(10);
  if (context_.clock->now() - used_at_ > kIdleMax) connections_.clear();
  used_at_ = context_.clock->now();
  if (const auto known = connections_.find(broker); known != connections_.end() && known->second->is_open())
    co_return known->second.get();
  connections_.erase(broker);
  std::vector<io::Endpoint> addresses;
  if (broker == kAnyBroker) addresses = access_->spec.addresses;
  for (const auto& [id, address] : brokers_) {
    const bool is_listed = std::find(addresses.begin(), addresses.end(), address) != addresses.end();
    if ((broker == kAnyBroker || broker == id) && !is_listed) addresses.push_back(address);
  }
  Error failure{Errc::not_found, "the source has no " + millrace::name_of(broker)};
  for (size_t attempt = 0; attempt < std::min(addresses.size(), kAttemptsMax); ++attempt) {
    // The next connection goes to another address, in case this one hangs later.
    const size_t turn = broker == kAnyBroker ? next_address_++ : 0;
    Result<std::unique_ptr<AsyncConnection>> opened = co_await open(addresses[turn % addresses.size()]);
    used_at_ = context_.clock->now();
    if (opened) co_return (connections_[broker] = *std::move(opened)).get();
    if (failure.code != Errc::cluster_mismatch && failure.code != Errc::permission_denied) failure = opened.error();
  }
  co_return failure;
}

Task<Result<SourceView>> Source::view(std::optional<std::vector<std::string>> topics) {
  const protocol::MetadataRequest request = metadata_request(topics);
  CO_TRY_ASSIGN(const protocol::MetadataResponse response, co_await call(kAnyBroker, request));
  SourceView view{.cluster_id = response.cluster_id.value_or(""), .brokers = {}, .topics = {}};
  view.bootstrap = access_->spec.addresses;
  for (const auto& broker : response.brokers) {
    if (broker.node_id >= 0) view.brokers[BrokerId{broker.node_id}] = {broker.host, static_cast<uint16_t>(broker.port)};
  }
  // A broker that is starting knows neither brokers nor topics.
  if (view.brokers.empty()) {
    connections_.erase(kAnyBroker);
    co_return Error{Errc::io, "the source's metadata has no brokers"};
  }
  for (const auto& topic : response.topics) {
    if (topic.name) view.topics[*topic.name] = topic_of(topic);
  }
  set_brokers(view.brokers);
  co_return view;
}

Task<Result<Fetched>> Source::fetch(BrokerId broker, SourcePartition partition, Offset from, int32_t bytes) {
  constexpr int16_t kByName = 12;
  protocol::FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.max_bytes = bytes;
  request.topics.emplace_back().topic = std::move(partition.topic);
  auto& asked = request.topics.back().partitions.emplace_back();
  asked.partition = partition.index.value();
  asked.current_leader_epoch = partition.leader_epoch.value();
  asked.fetch_offset = from.value();
  asked.partition_max_bytes = bytes;
  CO_TRY_ASSIGN(const protocol::FetchResponse response, co_await call(broker, request, kByName));
  const std::chrono::milliseconds throttle(std::clamp(response.throttle_time_ms, 100, 4'000));
  if (response.responses.empty() || response.responses.front().partitions.empty())
    co_return Fetched{.throttle = throttle};
  const auto& data = response.responses.front().partitions.front();
  co_return Fetched{code_of(data.error_code),
                    Offset{data.high_watermark},
                    data.records.is_bytes() ? data.records.bytes() : Bytes(),
                    {}};
}

Task<Result<bool>> Source::has_mirrors() { return has_level(metadata::kMirrorsLevel); }

Task<Result<bool>> Source::has_level(int16_t level) {
  constexpr int16_t kWithFeatures = 3;
  const protocol::ApiVersionsRequest request = kafka_client::features_request();
  CO_TRY_ASSIGN(const protocol::ApiVersionsResponse response, co_await call(kAnyBroker, request, kWithFeatures));
  co_return std::any_of(response.finalized_features.begin(), response.finalized_features.end(),
                        [level](const auto& feature) {
                          return feature.name == metadata::kVersionFeature && feature.max_version_level >= level;
                        });
}

Task<Result<std::vector<Offset>>> Source::offsets(BrokerId broker, const std::vector<SourcePartition>& partitions,
                                                  Bound bound) {
  constexpr int64_t kLatest = -1, kEarliest = -2;
  constexpr int16_t kVersionMax = 7;  // later ones only add other kinds of offsets
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = bound == Bound::stable_end ? 1 : 0;
  std::map<std::string, size_t> topics;
  std::map<std::pair<std::string, int32_t>, size_t> places;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const SourcePartition& one = partitions[i];
    const auto [topic, is_new] = topics.try_emplace(one.topic, request.topics.size());
    if (is_new) request.topics.emplace_back().name = one.topic;
    request.topics[topic->second].partitions.push_back(
        {one.index.value(), one.leader_epoch.value(), bound == Bound::start ? kEarliest : kLatest});
    places[{one.topic, one.index.value()}] = i;
  }
  CO_TRY_ASSIGN(const protocol::ListOffsetsResponse response, co_await call(broker, request, kVersionMax));
  std::vector<Offset> found(partitions.size(), kNoOffset);
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      const auto place = places.find({topic.name, one.partition_index});
      if (place != places.end() && one.error_code == 0 && one.offset >= 0) found[place->second] = Offset{one.offset};
    }
  }
  co_return found;
}

Task<std::map<Uuid, std::vector<Offset>>> Source::offsets(const SourceView& view,
                                                          const std::vector<const MirroredTopic*>& topics,
                                                          Bound bound) {
  std::map<Uuid, std::vector<Offset>> found;
  std::map<BrokerId, std::pair<std::vector<SourcePartition>, std::vector<Offset*>>> by_leader;
  for (const MirroredTopic* const entry : topics) {
    const SourceTopic* const topic = view.find(entry->name, entry->source_id);
    if (topic == nullptr) continue;
    std::vector<Offset>& of_topic = found[entry->id];
    of_topic.assign(topic->partitions.size(), kNoOffset);
    for (size_t i = 0; i < of_topic.size(); ++i) {
      if (topic->partitions[i].leader == kNoBroker) continue;
      auto& asked = by_leader[topic->partitions[i].leader];
      asked.first.push_back({entry->name, PartitionIndex{static_cast<int32_t>(i)}, topic->partitions[i].epoch});
      asked.second.push_back(&of_topic[i]);
    }
  }
  for (const auto& leader : by_leader) {
    const Result<std::vector<Offset>> told = co_await offsets(leader.first, leader.second.first, bound);
    for (size_t i = 0; told && i < told->size(); ++i) *leader.second.second[i] = (*told)[i];
  }
  co_return found;
}

}  // namespace millrace::mirror
