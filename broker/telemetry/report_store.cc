#include "broker/telemetry/report_store.h"

#include <algorithm>

namespace millrace::telemetry {
namespace {

size_t escaped_size(const std::string& value) {
  const auto escapes = std::count_if(value.begin(), value.end(), [](char c) { return c == '"' || c == '\\'; });
  return value.size() + static_cast<size_t>(escapes);
}

size_t weight_of(const Series& series, size_t client_bytes) {
  size_t bytes = client_bytes + series.name.size();
  for (const auto& [name, value] : series.labels) bytes += name.size() + escaped_size(value);
  return (bytes + ReportStore::kSeriesBytes - 1) / ReportStore::kSeriesBytes;
}

}  // namespace

void ReportStore::put(ClientReport report, size_t series_max) {
  const ReportPointer former = find({report.instance, report.user});  // is freed after the lock is released
  shrink(report, kSeriesOfClientMax, former.get());
  const MutexLock lock(mutex_);
  replace(std::move(report), series_max);
}

std::vector<ReportPointer> ReportStore::all(size_t series_max) {
  const MutexLock lock(mutex_);
  while (weight_ > series_max) replace(*entries_.rbegin()->second.report, series_max);
  std::vector<ReportPointer> reports;
  for (const auto& [client, entry] : entries_) reports.push_back(entry.report);
  return reports;
}

void ReportStore::remove_outdated(const ClientKey& client, int32_t demand_id) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(client);
  if (found != entries_.end() && found->second.report->demand_id != demand_id) remove(found);
}

void ReportStore::remove_expired(TimePoint now) {
  const MutexLock lock(mutex_);
  for (auto each = entries_.begin(); each != entries_.end();) {
    each = each->second.report->expires_at <= now ? remove(each) : std::next(each);
  }
}

ReportPointer ReportStore::find(const ClientKey& client) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(client);
  return found == entries_.end() ? nullptr : found->second.report;
}

size_t ReportStore::shrink(ClientReport& report, size_t room, const ClientReport* former) {
  const size_t client_bytes = escaped_size(report.user) + escaped_size(report.client_id);
  size_t weight = 0;
  for (const auto& [series, value] : report.values) weight += weight_of(series, client_bytes);
  for (const bool spares_exported : {true, false}) {
    for (auto each = report.values.end(); weight > room && each != report.values.begin();) {
      --each;
      if (spares_exported && former != nullptr && former->values.contains(each->first)) continue;
      weight -= weight_of(each->first, client_bytes);
      each = report.values.erase(each);
      dropped_.add();
    }
  }
  return weight;
}

void ReportStore::replace(ClientReport report, size_t series_max) {
  const ClientKey client{report.instance, report.user};
  ReportPointer former;
  if (const auto found = entries_.find(client); found != entries_.end()) {
    former = found->second.report;
    remove(found);
  }
  const size_t weight = shrink(report, series_max - std::min(weight_, series_max), former.get());
  if (report.values.empty()) return;
  weight_ += weight;
  entries_[client] = {std::make_shared<const ClientReport>(std::move(report)), weight};
}

ReportStore::Entries::iterator ReportStore::remove(Entries::iterator entry) {
  weight_ -= entry->second.weight;
  return entries_.erase(entry);
}

}  // namespace millrace::telemetry
