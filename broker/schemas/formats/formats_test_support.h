#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/schemas/formats/schema.h"

namespace millrace::schemas {

using ::testing::HasSubstr;

// Tests write ' for ".
inline std::string requoted(std::string text) {
  for (char& c : text) c = c == '\'' ? '"' : c;
  return text;
}

// Repeats `pattern`, with the number of the repetition for each @ and the next number for each +.
inline std::string repeated(std::string_view pattern, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) {
    for (const char c : pattern)
      text += c == '@' ? std::to_string(i) : c == '+' ? std::to_string(i + 1) : std::string(1, c);
  }
  return text;
}

class FormatTest : public ::testing::Test {
 protected:
  struct Change {
    const char* before;
    const char* after;
    std::string_view finding{};  // a part of it, or "" if there must be none
  };

  explicit FormatTest(Type type) : type_(type) {}

  std::string refusal(const std::string& text) const {
    const auto result = parse(type_, requoted(text), references_, strictness_);
    return result ? "" : result.error().context;
  }

  SchemaPointer parsed(const std::string& text) const {
    auto result = parse(type_, requoted(text), references_, strictness_);
    if (!result) throw std::runtime_error(result.error().context + " in " + text.substr(0, 500));
    return *result;
  }

  // Returns "always", "normalized" or "never", and checks what must follow from that.
  std::string equality(const std::string& a, const std::string& b) const {
    const bool is_plain = parsed(a)->identity(false) == parsed(b)->identity(false);
    if (parsed(a)->identity(true) != parsed(b)->identity(true))
      return is_plain ? "only without normalization" : "never";
    EXPECT_EQ(sketch(type_, requoted(a)), sketch(type_, requoted(b))) << a << "\n" << b;
    return is_plain ? "always" : "normalized";
  }

  std::string findings(const Schema& before, const Schema& after) const {
    int64_t steps = steps_;
    const auto result = how_.reader_is_new ? compare(after, before, how_, steps) : compare(before, after, how_, steps);
    if (!result) return result.error().context;
    std::string text;
    for (const Finding& one : *result)
      text += one.path + (one.is_warning ? " (warning): " : ": ") + one.reason + " " + one.remedy + "\n";
    return text;
  }
  std::string findings(const std::string& before, const std::string& after) const {
    return findings(*parsed(before), *parsed(after));
  }

  // The texts stand between `head` and `tail`.
  void expect(const std::string& head, const std::string& tail, std::initializer_list<Change> changes) const {
    const auto whole = [&](const std::string& part) { return head + part + tail; };
    for (const Change& change : changes) {
      const std::string found = findings(whole(change.before), whole(change.after));
      EXPECT_TRUE(change.finding.empty() ? found.empty() : found.find(change.finding) != std::string::npos)
          << change.before << " -> " << change.after << "\nwanted: " << change.finding << "\nfound: " << found;
      EXPECT_EQ(findings(whole(change.after), whole(change.after)), "") << change.after;
    }
  }

  void expect_refusals(std::initializer_list<std::pair<std::string_view, std::string_view>> cases) const {
    for (const auto& [text, cause] : cases)
      EXPECT_THAT(refusal(std::string(text)), HasSubstr(std::string(cause))) << text.substr(0, 200);
  }

  const Type type_;
  std::vector<Source> references_;
  Strictness strictness_ = Strictness::fresh;
  Comparison how_;
  int64_t steps_ = kComparisonStepsMax;
};

}  // namespace millrace::schemas
