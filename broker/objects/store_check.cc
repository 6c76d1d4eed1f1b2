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
ObjectStore::Done<T> StoreCheck::then(const char* verb, Step again, std::function<void(const T&)> next) {
  return [this, &loop = loop_, verb, again, next = std::move(next)](Result<T> result) {
    loop.post([this, verb, again, next, result = std::move(result)] {
      if (result) return next(*result);
      if (result.error().code == Errc::shutting_down) return;
      const bool resumes = looks_left_ > 0 || result.error().code == Errc::permission_denied;
      end(std::string("cannot ") + verb + " objects: " + printable(result.error().context),
          resumes ? again : &StoreCheck::write);
    });
  };
}

void StoreCheck::write() {
  if (key_.empty()) key_ = "checks/" + name_ + "-" + std::to_string(random_.next());
  store_.put(key_, content_of(Bytes::copy_of(key_)),
             then<Unit>("write", &StoreCheck::write, [this](const Unit&) { read(); }));
}

void StoreCheck::read() {
  const ByteRange range = inner_range(key_);
  store_.get(key_, range, then<Bytes>("read", &StoreCheck::read, [this, range](const Bytes& bytes) {
               if (bytes.text() == key_.substr(range.position, range.size)) return list();
               end("cannot read objects: the store returns other bytes than those that were written",
                   &StoreCheck::write);
             }));
}

void StoreCheck::list() {
  store_.list(key_, "", then<Listing>("list", &StoreCheck::list, [this](const Listing& listing) {
                const std::vector<Listing::Entry>& all = listing.entries;
                if (std::count(all.begin(), all.end(), Listing::Entry{key_, key_.size()}) == 1) return remove();
                end("cannot list objects: the listing lacks an object that has just been written", &StoreCheck::write);
              }));
}

void StoreCheck::remove() {
  store_.remove(key_, then<Unit>("delete", &StoreCheck::remove, [this](const Unit&) {
                  key_.clear();
                  looks_left_ = store_.keeps_versions() ? kVersionedInterval / interval_ - 1 : 0;
                  end("", looks_left_ > 0 ? &StoreCheck::look : &StoreCheck::write);
                }));
}

// The store checks the permission to read before it looks for the object.
void StoreCheck::look() {
  const std::string key = "checks/" + name_ + "-absent";
  const auto on_read = then<Unit>("read", &StoreCheck::look, [this, key](const Unit&) {
    store_.list(key, "", then<Listing>("list", &StoreCheck::look, [this](const Listing&) {
                  end("", --looks_left_ > 0 ? &StoreCheck::look : &StoreCheck::write);
                }));
  });
  store_.get(key, inner_range(key), [on_read](const Result<Bytes>& bytes) {
    on_read(bytes || bytes.error().code == Errc::not_found ? Result<Unit>(Unit()) : bytes.error());
  });
}

void StoreCheck::end(const std::string& problem, Step next) {
  loop_.run_after(problem.empty() ? interval_ : std::min<Duration>(interval_, kRetryInterval),
                  [this, next] { (this->*next)(); });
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
