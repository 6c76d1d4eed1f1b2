#include "broker/zones/client_meter.h"

#include <map>
#include <utility>

#include "broker/zones/zone_map.h"

namespace millrace::zones {

// What the meter remembers of a connection.
struct ClientZone {
  using Readers = std::map<std::string, std::shared_ptr<Reader>>;

  ~ClientZone() { close_readers(); }
  void close_readers() {
    for (Readers* readers : {&by_topic, &by_share_group}) {
      for (const auto& [name, reader] : *readers) reader->is_closed = true;
      readers->clear();
    }
  }
  Locality locality() const { return by_address != Locality::unknown ? by_address : by_rack; }

  uint64_t version = 0;  // of the map that gave the localities
  std::string rack;
  Locality by_address = Locality::unknown;
  Locality by_rack = Locality::unknown;
  std::shared_ptr<const std::string> client_id;  // of the readers
  Readers by_topic;
  Readers by_share_group;
};

void ClientMeter::set_map(std::shared_ptr<const ZoneMap> map) {
  MutexLock lock(mutex_);
  map_ = std::move(map);
  version_ = map_->source().own_rack.empty() ? 0 : ++maps_;
}

// Returns null if the request does not count.
ClientZone* ClientMeter::client_of(const server::RequestContext& context) {
  const uint64_t version = version_.load(std::memory_order_acquire);
  const server::ConnectionInfo& connection = *context.connection;
  if (version == 0 || connection.is_of_broker()) return nullptr;
  if (connection.zone == nullptr) connection.zone = std::make_shared<ClientZone>();
  ClientZone& client = *connection.zone;
  if (client.version == version) return &client;
  std::shared_ptr<const ZoneMap> map;
  {
    MutexLock lock(mutex_);
    map = map_;
  }
  client.version = version;
  client.by_address = map->of_address(connection.peer.host);
  client.by_rack = map->of_rack(client.rack);
  return &client;
}

void ClientMeter::count_produced(const server::RequestContext& context, size_t bytes) {
  if (const ClientZone* client = client_of(context)) produced_[client->locality()].add(bytes);
}

void ClientMeter::note_rack(const server::RequestContext& context, std::string_view rack) {
  ClientZone* const client = client_of(context);
  rack = rack.substr(0, Reader::kNameBytesMax);
  if (client == nullptr || client->rack == rack) return;
  client->rack = rack;
  client->version = 0;
}

void ClientMeter::count_fetched(const server::RequestContext& context, const std::string& topic, size_t bytes) {
  count_consumed(context, topic, /*is_group=*/false, bytes);
}

void ClientMeter::count_shared(const server::RequestContext& context, const std::string& group, size_t bytes) {
  count_consumed(context, group, /*is_group=*/true, bytes);
}

void ClientMeter::count_consumed(const server::RequestContext& context, const std::string& name, bool is_group,
                                 size_t bytes) {
  ClientZone* const client = bytes == 0 ? nullptr : client_of(context);
  if (client == nullptr) return;
  const Locality locality = client->locality();
  consumed_[locality].add(bytes);
  if (locality == Locality::same) return;
  if (client->client_id != context.client_id) {
    if (client->client_id != nullptr && *client->client_id != *context.client_id) client->close_readers();
    client->client_id = context.client_id;
  }
  ClientZone::Readers& readers = is_group ? client->by_share_group : client->by_topic;
  if (const auto found = readers.find(name); found != readers.end()) return found->second->bytes[locality].add(bytes);
  if (readers_.load(std::memory_order_relaxed) >= kReadersMax) return others_->bytes[locality].add(bytes);

  auto reader = std::make_shared<Reader>();
  reader->host = context.client_host();
  reader->client_id = context.client_id->substr(0, Reader::kNameBytesMax);
  (is_group ? reader->share_group : reader->topic) = name.substr(0, Reader::kNameBytesMax);
  reader->bytes[locality].add(bytes);
  readers.emplace(name, reader);
  MutexLock lock(mutex_);
  ++readers_;
  new_readers_.push_back(std::move(reader));
}

std::vector<std::shared_ptr<const Reader>> ClientMeter::take_readers(size_t kept) {
  MutexLock lock(mutex_);
  readers_ = kept + new_readers_.size();
  return std::exchange(new_readers_, {});
}

}  // namespace millrace::zones
