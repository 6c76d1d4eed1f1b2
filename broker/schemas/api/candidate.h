#pragma once

#include <array>
#include <string>

#include "broker/schemas/api/call.h"

namespace millrace::schemas {

// The schema of a request, and the search for a stored one that equals it.
class Candidate {
 public:
  Candidate(Call& call, std::string subject) : call_(call), subject_(std::move(subject)) {}

  // Reads the request and parses its schema. A text that does not parse is no error here, because it may be stored.
  Status read(const JsonNode& request);
  bool is_parsed() const { return schema_.has_value(); }
  // Applies the rules for new schemas, unless the subject already has a version that breaks them.
  Status check_valid();
  // Changes a valid schema into the form in which it is stored, if that is sure to mean the same.
  void take_stored_form();

  // The newest equal version of the subject, or null. Metadata and rules count only if the candidate has them.
  const Versions::value_type* find_version(bool with_deleted);
  const Entry* find_in_context();
  bool equals(const Entry& entry) {
    return has_contract_of(entry, /*is_optional=*/false) && has_schema_of(entry, false);
  }

  const std::string& subject() const { return subject_; }
  const Schema& schema() const { return **schema_; }  // after check_valid()

  Definition definition;

 private:
  Status pin_references();
  bool may_be_invalid();
  bool has_contract_of(const Entry& entry, bool is_optional);
  bool has_identity_of(const Entry& entry, bool normalizes, bool expands);
  bool has_schema_of(const Entry& entry, bool normalizes);
  bool is_like(const Entry& entry);
  bool is_expansion_of(const Entry& entry);

  Call& call_;
  const std::string subject_;
  bool normalizes_ = false;
  Result<SchemaPointer> schema_ = Errc::malformed;
  Status validity_ = ok();
  uint64_t sketch_ = 0;
  std::array<Uuid, 2> identities_;  // digests, without and with normalization; zero: not needed yet
  int64_t contract_bytes_left_ = kComparisonStepsMax / 4;
};

}  // namespace millrace::schemas
