// Compares check_client_batch() with a running Kafka, on valid and damaged batches that Apache Kafka's own classes made
// (tests/data/vectors/README.md). Known differences are listed.
#include <fstream>
#include <map>
#include <sstream>

#include <gtest/gtest.h>

#include "broker/protocol/record_batch.h"
#include "broker/protocol/vectors_test_support.h"
#include "broker/storage/batch/batch_check.h"

namespace millrace::storage {
namespace {

using protocol::json;

// Returns Kafka's error code for the result, as in a Produce response.
int code_of(const Result<CheckedBatch>& checked) {
  if (checked) return 0;
  switch (checked.error().code) {
    case Errc::corrupt:
      return 2;
    case Errc::unsupported_compression:
      return 76;
    case Errc::invalid_record:
      return 87;
    default:
      ADD_FAILURE() << checked.error().to_string();
      return -1;
  }
}

// Returns the error codes of a running Kafka by the vector's id.
std::map<std::string, int> verdicts_on(const std::string& file) {
  std::map<std::string, int> verdicts;
  std::ifstream table(protocol::vectors_dir() + "record-batches-broker.tsv");
  for (std::string line; std::getline(table, line);) {
    std::istringstream columns(line);
    std::string name, id, outcome;
    int code = 0;
    if (columns >> name >> id >> outcome >> code && name == file) verdicts[id] = code;
  }
  return verdicts;
}

// Returns the expected code. Some differ from Kafka's on purpose.
int expected(const std::string& id, int kafka) {
  // Kafka checks the rights of a transactional id first (53). Here, a transactional batch without a transaction is
  // invalid.
  constexpr int kTransactionalIdRefused = 53, kUnknownServerError = -1;
  if (kafka == kTransactionalIdRefused) return 87;
  // If compressed data do not decode, Kafka reports an unknown error, and clients retry. Retries cannot succeed.
  if (kafka == kUnknownServerError) return id.starts_with("codec-") ? 76 : 87;
  // If this were stored, its base timestamp would be taken for the time from which its records may be deleted.
  if (id == "delete-horizon-from-client") return 87;
  // Kafka assigns the offsets anew. No client writes such a batch, and a conversion would slow down all valid ones.
  if (id == "record-offset-delta") return 87;
  return kafka;
}

class ClientBatchVectors : public testing::TestWithParam<const char*> {};

TEST_P(ClientBatchVectors, every_batch_is_taken_or_refused_as_by_kafka) {
  const std::map<std::string, int> verdicts = verdicts_on(GetParam());
  size_t count = 0;
  protocol::for_each_line(protocol::vector_file(GetParam()), [&](const json& vector) {
    ++count;
    const auto id = vector["id"].get<std::string>();
    ASSERT_TRUE(verdicts.contains(id)) << id;
    constexpr Timestamp kLaterThanAll = 1'800'000'000'000;
    const auto checked =
        check_client_batch(protocol::from_base64(vector["bytes"].get<std::string>()), {}, kLaterThanAll);
    EXPECT_EQ(code_of(checked), expected(id, verdicts.at(id)))
        << id << ": " << (checked ? "taken" : checked.error().to_string()) << ", Kafka: " << verdicts.at(id);
    if (checked) {
      EXPECT_TRUE(protocol::read_batch(checked->bytes)) << id << " is taken and cannot be read";
    }
  });
  EXPECT_EQ(count, verdicts.size());
}

INSTANTIATE_TEST_SUITE_P(Files, ClientBatchVectors, testing::Values("record-batches", "record-batches-invalid"),
                         [](const auto& file) {
                           return std::string(file.param) == "record-batches" ? "good" : "broken";
                         });

}  // namespace
}  // namespace millrace::storage
