#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/kafka_client/records/fetcher.h"
#include "cli/browse/filter.h"
#include "cli/records/record_text.h"

namespace millrace::cli {

// Filters, decodes and formats the records of `records consume`.
class RecordPrinter {
 public:
  struct Options {
    PrintRules rules{};
    browse::Format key = browse::Format::automatic, value = browse::Format::automatic;
    std::vector<browse::Filter> filters{};  // A record has to pass all of them.
  };
  using Warn = std::function<void(const std::string&)>;

  // The registry may be null. There are only a few warnings, and none is repeated.
  RecordPrinter(browse::Registry* registry, Options options, Warn warn)
      : registry_(registry), options_(std::move(options)), warn_(std::move(warn)) {}

  // An AppendRecord. Data that cannot be decoded is printed as it is. But it is an error if the user has named its
  // format, or if a filter would miss records because the registry is unavailable.
  Result<bool> append(std::string& out, const kafka_client::ReadRecord& record);

 private:
  protocol::RecordView view_of(const kafka_client::ReadRecord& record);
  Status check_failures(browse::Decoder& decoder, const kafka_client::ReadRecord& record, bool is_filtering);

  browse::Registry* const registry_;
  const Options options_;
  const Warn warn_;
  std::map<std::string, browse::Decoder> decoders_;  // by topic
  std::vector<std::byte> headers_;                   // of the last view
  browse::Notes notes_;
  size_t warned_ = 0;
};

}  // namespace millrace::cli
