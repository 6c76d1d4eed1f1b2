#pragma once

#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/metadata/image/cluster_image.h"
#include "broker/schemas/host/registry.h"

namespace millrace::schemas {

// Checks that the schemas of one batch are registered under the subjects of its topic. The verdict is one of:
//   invalid_record     a record has no schema ID, or one that is certainly wrong
//   would_block        Call Registry::settle() with `doubts`, and then check the batch again with `is_settled`.
//   policy_violation   The registry is off.
class RecordValidation final : public storage::SchemaRule {
 public:
  static constexpr size_t kDoubtsMax = 1000;

  // `registry` may be null.
  RecordValidation(Registry* registry, const metadata::TopicImage& topic, bool is_settled);

  bool covers(storage::RecordSide side) const override { return sides_[static_cast<size_t>(side)].is_covered; }
  void see(storage::RecordSide side, const storage::SchemaTag& tag, int32_t record) override;
  Status verdict(std::vector<int32_t>* bad) override;

  std::vector<Claim> doubts;

 private:
  struct Side {
    bool is_covered = false;
    Claim claim;
    std::array<storage::SchemaTag, 32> seen{};  // by hash, so that a batch with several types asks once for each
    std::set<std::pair<int64_t, Uuid>> doubted;
  };

  Registry* const registry_;
  const bool is_settled_;
  std::array<Side, 2> sides_;
  int32_t bad_record_ = -1;
  std::string problem_;
};

}  // namespace millrace::schemas
