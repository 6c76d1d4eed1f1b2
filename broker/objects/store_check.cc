#include "broker/objects/store_check.h"

#include <algorithm>
#include <utility>

#include "broker/base/printable.h"
#include "broker/objects/logger.h"

namespace millrace::objects {
namespace {

// The object's content is its key. The read leaves out both ends, to show that the store supports ranges.
ByteRange inner_range(const std::string& key) { return {.position = 1, .size = key.size() - 2}; }

}  // namespace

StoreCheck::StoreCheck(ObjectStore& store, io::EventLoop& loop, io::Random& random, std::string name, Duration interval)
    : store_(store), loop_(loop), random_(random), name_(std::move(name)), interval_(interval) {
  loop_.post([this] { write(); });
}

std::optional<std::string> StoreCheck::problem() const {
  const MutexLock lock(mutex_);
  return problem_;
}

template <class T>
ObjectStore::Done<T> StoreCheck::then(const char* verb, std::function<void(const T&)> next) {
  return [this, &loop = loop_, verb, next = std::move(next)](Result<T> result) {
    loop.post([this, verb, next, result = std::move(result)] {
      if (result) return next(*result);
      if (result.error().code == Errc::shutting_down) return;
      end(std::string("cannot ") + verb + " objects: " + printable(result.error().context));
    });
  };
}

void StoreCheck::write() {
  if (key_.empty()) key_ = "checks/" + name_ + "-" + std::to_string(random_.next());
  store_.put(key_, content_of(Bytes::copy_of(key_)), then<Unit>("write", [this](const Unit&) { read(); }));
}

void StoreCheck::read() {
  const ByteRange range = inner_range(key_);
  store_.get(key_, range, then<Bytes>("read", [this, range](const Bytes& bytes) {
               if (bytes.text() == key_.substr(range.position, range.size)) return list();
               end("cannot read objects: the store returns other bytes than those that were written");
             }));
}

void StoreCheck::list() {
  store_.list(key_, "", then<Listing>("list", [this](const Listing& listing) {
                const std::vector<Listing::Entry>& all = listing.entries;
                if (std::count(all.begin(), all.end(), Listing::Entry{key_, key_.size()}) == 1) return remove();
                end("cannot list objects: the listing lacks an object that has just been written");
              }));
}

void StoreCheck::remove() {
  store_.remove(key_, then<Unit>("delete", [this](const Unit&) {
                  key_.clear();
                  end("");
                }));
}

void StoreCheck::end(const std::string& problem) {
  loop_.run_after(problem.empty() ? interval_ : std::min<Duration>(interval_, kRetryInterval), [this] { write(); });
  {
    const MutexLock lock(mutex_);
    if (std::exchange(problem_, problem) == problem) return;
  }
  if (problem.empty()) {
    kLog.info("the object store is usable");
  } else {
    kLog.warn("the object store is not usable", {{"reason", problem}});
  }
}

}  // namespace millrace::objects
