#include "broker/mirror/copy/lost_keys.h"

#include <algorithm>

namespace millrace::mirror {

void LostKeys::add(const protocol::Record& record, ProducerId producer, bool is_dropped) {
  if (!record.key) return;
  Change change{std::hash<std::string_view>{}(record.key->text()), record.offset, is_dropped && record.value, nullptr};
  if (change.hash < first_ || change.hash > last_ || (is_empty() && !change.is_dropped)) return;
  if (producer != kNoProducerId) {
    std::shared_ptr<Fate>& fate = open_[producer];
    if (fate == nullptr) fate = std::make_shared<Fate>(Fate::open);
    change.fate = fate;
  }
  waiting_.push_back(std::move(change));
  apply_decided();
  while (dropped_.size() + waiting_.size() > keys_max_ && first_ < last_) {
    last_ = first_ + (last_ - first_) / 2;
    std::erase_if(dropped_, [this](const auto& one) { return one.first > last_; });
    std::erase_if(waiting_, [this](const Change& one) { return one.hash > last_; });
  }
  // One key has had this many records since a transaction began. That transaction has lost its marker, or will time
  // out.
  if (waiting_.size() <= keys_max_) return;
  undecided_ = waiting_.front().offset;
  waiting_.clear();
}

void LostKeys::end_transaction(ProducerId producer, bool commits) {
  if (auto ended = open_.extract(producer)) *ended.mapped() = commits ? Fate::committed : Fate::aborted;
  apply_decided();
}

void LostKeys::apply(const Change& change) {
  if (change.is_dropped) {
    dropped_[change.hash] = change.offset;
  } else {
    dropped_.erase(change.hash);
  }
}

void LostKeys::apply_decided() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Fate fate = waiting_.front().fate ? *waiting_.front().fate : Fate::committed;
    if (fate == Fate::open) return;
    if (fate == Fate::committed) apply(waiting_.front());
  }
}

std::optional<Offset> LostKeys::finish() {
  for (const Change& change : std::exchange(waiting_, {})) {
    const Fate fate = change.fate ? *change.fate : Fate::committed;
    // The source compacts no open transaction, so this one has ended there.
    if (fate == Fate::open && change.is_dropped) return change.offset;
    if (fate == Fate::committed) apply(change);
  }
  if (dropped_.empty()) return undecided_;
  return std::ranges::min_element(dropped_, {}, [](const auto& one) { return one.second; })->second;
}

std::optional<uint64_t> LostKeys::next_hash() const {
  return last_ == UINT64_MAX ? std::nullopt : std::optional(last_ + 1);
}

}  // namespace millrace::mirror
