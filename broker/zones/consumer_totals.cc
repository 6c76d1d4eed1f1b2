#include "broker/zones/consumer_totals.h"

#include "broker/base/printable.h"

namespace millrace::zones {

void ConsumerTotals::add(const std::string& group, const std::string& client_id, const ZoneBytes& bytes,
                         TimePoint now) {
  auto& totals = group.empty() ? clients_ : groups_;
  // Names that give the same label must share a row.
  const std::string name = printable_lines(group.empty() ? client_id : group);
  const bool has_room = totals.size() < (group.empty() ? kClientsMax : kGroupsMax) || totals.contains(name);
  Total& total = has_room && !name.empty() ? totals[name] : others_;
  for (const Locality locality : kLocalities) total.bytes[locality] += bytes[locality];
  total.grown_at = now;
}

void ConsumerTotals::expire(TimePoint now) {
  for (auto* totals : {&groups_, &clients_}) {
    std::erase_if(*totals, [&](const auto& each) { return now - each.second.grown_at > kIdleMax; });
  }
}

std::vector<ConsumerRow> ConsumerTotals::rows() const {
  std::vector<ConsumerRow> rows;
  for (const auto& [name, total] : groups_) rows.push_back({name, "", total.bytes});
  for (const auto& [name, total] : clients_) rows.push_back({"", name, total.bytes});
  rows.push_back({"", "", others_.bytes});
  return rows;
}

}  // namespace millrace::zones
