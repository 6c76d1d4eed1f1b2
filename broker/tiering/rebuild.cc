#include "broker/tiering/rebuild.h"

#include <algorithm>
#include <map>

namespace millrace::tiering {
namespace {

// Finds consecutive objects from an offset on. Failed uploads overlap the committed objects, with the same records.
class Chains {
 public:
  explicit Chains(Offset from) : from_(from) {}

  // Call it in the order of the keys.
  void add(const ObjectName& name) {
    if (name.end <= from_) return;
    if (name.base > from_ && !by_end_.contains(name.base)) {
      if (name.base > reach() && after_gap_ == kNoOffset) after_gap_ = name.base;
      return;
    }
    ObjectName& known = by_end_[name.end];
    if (name.id.sequence > known.id.sequence) known = name;
  }

  Result<std::vector<ObjectName>> up_to(Offset to) const {
    std::vector<ObjectName> chain;
    for (auto at = by_end_.lower_bound(to); at != by_end_.end(); at = by_end_.find(at->second.base))
      chain.push_back(at->second);
    if (chain.empty()) {
      return Error{Errc::not_found, "the bucket lacks the records from offset " + std::to_string(reach().value()) +
                                        " to " + std::to_string((after_gap_ == kNoOffset ? to : after_gap_).value())};
    }
    std::reverse(chain.begin(), chain.end());
    return chain;
  }

 private:
  Offset reach() const { return by_end_.empty() ? from_ : by_end_.rbegin()->first; }

  const Offset from_;
  Offset after_gap_ = kNoOffset;
  std::map<Offset, ObjectName> by_end_;
};

}  // namespace

Task<Status> rebuild_manifest(Bucket& bucket, const RebuildRange& range, Revision& revision) {
  constexpr size_t kParallelReads = 16;
  Chains chains(range.from);
  std::string page;
  do {
    CO_TRY_ASSIGN(const objects::Listing listing, co_await bucket.list(log_prefix(range.log), page));
    for (const objects::Listing::Entry& entry : listing.entries) {
      const std::optional<ObjectName> name = parse_key(range.log, entry.key);
      if (name && name->has_records && range.is_of_this_log(*name)) chains.add(*name);
    }
    page = listing.next_page;
  } while (!page.empty());

  CO_TRY_ASSIGN(const std::vector<ObjectName> chain, chains.up_to(range.to));
  std::list<Task<Result<ObjectEntry>>> reads;
  for (size_t next = 0; next < chain.size() || !reads.empty(); reads.pop_front()) {
    while (next < chain.size() && reads.size() < kParallelReads)
      reads.push_back(bucket.read_entry(range.log, chain[next++]));
    Task<Result<ObjectEntry>>& first = reads.front();
    CO_TRY_ASSIGN(const ObjectEntry object, co_await first);
    CO_TRY(co_await revision.append(object));
  }
  co_return ok();
}

}  // namespace millrace::tiering
