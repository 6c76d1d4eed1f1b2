#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/kafka_client/records/producer.h"
#include "cli/browse/formats.h"
#include "cli/browse/registry.h"

namespace millrace::browse {

// How to turn text into a key or a value. By default, it gets the latest schema of the topic's subject. It stays as it
// is if there is no such subject, or if it has a schema ID already.
struct Encoding {
  Format format = Format::automatic;
  std::string subject{};  // It takes precedence over the ID.
  std::optional<SchemaId> id{};
  std::string type{};    // see Schema::encode()
  bool is_json = false;  // The text is a JSON value, so a string has quotes.
  bool is_copy = false;  // The text is the bytes of an existing record, so by default it stays as it is.
};

// Like Schema::encode(), but it parses the text, and a string needs no quotes unless `is_strict` is set.
Result<Encoded> encode_text(const Schema& schema, std::string_view text, const std::string& type,
                            bool is_strict = false);

// The schema ID of one side of a record, if that side has these bytes.
std::optional<Framed> frame_in(const kafka_client::NewRecord& record, Side side, std::string_view bytes);
// The error for data that still has its old schema ID, although the user has asked for a schema.
Error already_encoded(Side side, const SchemaId& id);

// Encodes the records of one topic. It asks only once for the latest version of a subject.
class Encoder {
 public:
  Encoder(Registry& registry, std::string topic) : registry_(registry), topic_(std::move(topic)) {}

  // Sets one side of the record, unless the text needs no encoding. The ID goes into a header if the record has that
  // header, or if it is a GUID. Errors have complete messages; the code is invalid_argument if the text does not fit.
  Status encode(std::string_view text, Side side, const Encoding& how, kafka_client::NewRecord& record);
  // Returns the JSON of stored data, or "" if this registry cannot decode it.
  std::string decoded(const Framed& stored, Side side);
  // A subject whose schema a copy has not used, or "".
  const std::string& bypassed() const { return bypassed_; }

 private:
  struct Choice {
    SchemaId id;
    std::string subject;
  };

  Result<Choice> latest_of(const std::string& subject, bool is_named);
  // Returns nothing if the text needs no schema.
  Result<std::optional<Choice>> choose(Side side, const Encoding& how, const std::optional<Framed>& frame);

  Registry& registry_;
  const std::string topic_;
  std::map<std::string, Result<Choice>> latest_;
  std::string bypassed_;
};

}  // namespace millrace::browse
