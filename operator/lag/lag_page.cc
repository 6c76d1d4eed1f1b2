#include "operator/lag/lag_page.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace millrace::lag {

namespace {

constexpr std::string_view kLagPrefix = "millrace_group_lag_";
constexpr std::string_view kMissing = "millrace_group_lag_missing";

struct Sample {
  std::map<std::string_view, std::string> labels;
  double value = 0;
};

// Reads the rest of a line of Prometheus' text format, after the name: `{group="a",topic="b"} 7` or ` 7`.
std::optional<Sample> sample_of(std::string_view text) {
  Sample sample;
  while (text.starts_with('{') || text.starts_with(',')) {
    size_t at = text.find("=\"");
    if (at == std::string_view::npos) return std::nullopt;
    std::string& value = sample.labels[text.substr(1, at - 1)];
    for (at += 2; at + 1 < text.size() && text[at] != '"'; ++at) {
      const bool is_escaped = text[at] == '\\';
      if (is_escaped) ++at;
      value += is_escaped && text[at] == 'n' ? '\n' : text[at];
    }
    text.remove_prefix(std::min(at + 1, text.size()));
  }
  text.remove_prefix(std::min(text.find_first_not_of("} "), text.size()));
  const bool is_number = std::from_chars(text.data(), text.data() + text.size(), sample.value).ec == std::errc();
  if (!is_number || !std::isfinite(sample.value) || sample.value < 0) return std::nullopt;
  return sample;
}

double combined(size_t measure, double a, double b) { return kMeasures[measure].is_sum ? a + b : std::max(a, b); }

}  // namespace

Status LagPage::read(std::string_view piece) {
  for (;;) {
    const size_t end = piece.find('\n');
    line_.append(piece.substr(0, end));
    if (line_.size() > kLineBytesMax) return Error{Errc::overloaded, "a line of /metrics is too long"};
    if (end == std::string_view::npos) return ok();
    if (line_.starts_with(kLagPrefix)) TRY(read_line(line_));
    line_.clear();
    piece.remove_prefix(end + 1);
  }
}

Status LagPage::read_line(std::string_view line) {
  const std::string_view name = line.substr(0, line.find_first_of("{ "));
  std::optional<Sample> sample = sample_of(line.substr(name.size()));
  if (!sample) return Error{Errc::malformed, "a line of /metrics cannot be read"};
  if (name == kMissing) is_complete_ = sample->value == 0;
  for (size_t i = 0; i < kMeasures.size(); ++i) {
    if (name != kMeasures[i].name) continue;
    const auto [row, is_new] = lags_.try_emplace({sample->labels["group"], sample->labels["topic"]});
    if (is_new) kept_bytes_ += sizeof *row + row->first.first.size() + row->first.second.size();
    if (kept_bytes_ > kKeptBytesMax) return Error{Errc::overloaded, "/metrics has too many groups and topics"};
    row->second[i] = combined(i, row->second[i], sample->value);
  }
  return ok();
}

std::optional<double> LagPage::lag(size_t measure, const std::string& group, const std::string& topic) const {
  std::optional<double> result;
  for (auto row = lags_.lower_bound({group, ""}); row != lags_.end() && row->first.first == group; ++row) {
    if (!topic.empty() && row->first.second != topic) continue;
    result = combined(measure, result.value_or(0), row->second[measure]);
  }
  return result;
}

}  // namespace millrace::lag
