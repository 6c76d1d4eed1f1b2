#pragma once

#include <set>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"

namespace millrace::kafka_connect {

// Makes texts of workers fit for a status, an Event, a log or a terminal. Workers put resolved secrets into their
// messages, so all their texts must pass through it, before anything cuts or escapes them.
class Redactor {
 public:
  static constexpr size_t kLineBytesMax = 500;
  static constexpr size_t kValuesMax = 30'000;  // counting each form of each line

  // Also hides its lines, its escaped forms, and the passwords inside it. Earlier values stay hidden, because workers
  // use them until they restart. Once it is full, it withholds all texts.
  void add_secret(std::string_view value);
  // Adds the values that a configuration has in plain text although their names suggest a secret.
  void add_config(const api::Config& config);
  // While workers may have secrets that this object lacks, only the class of an exception gets through.
  void withhold(bool is_on) { withholds_ = is_on; }
  bool is_full() const { return values_.size() >= kValuesMax; }

  // Neither cuts nor escapes the text.
  std::string redacted(std::string_view text) const { return redacted_part(text, 0, text.size()); }
  // Redacted, printable, on one line, and cut.
  std::string line(std::string_view text) const { return line_from(text, 0); }
  // The root cause in a Java stack trace, as a line().
  std::string cause(std::string_view trace) const;

 private:
  void keep(std::string_view value);
  void add_forms(std::string_view value);
  std::string redacted_part(std::string_view text, size_t begin, size_t bytes) const;
  std::string line_from(std::string_view text, size_t begin) const;

  std::set<std::string> values_;  // in lower case
  bool withholds_ = false;
};

// The value of a property or a variable for people. It is hidden if its name suggests a secret, and so are the
// passwords inside it. References to Secrets stay.
std::string without_passwords(const std::string& name, const std::string& value);

}  // namespace millrace::kafka_connect
