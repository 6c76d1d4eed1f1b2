#pragma once

#include <memory>

namespace millrace {

// Holds an immutable value that is often the same in many objects, such as the configuration of partitions. If a
// thread stores the same value several times in a row, all those holders share one copy of it.
template <class T>
class SharedValue {
 public:
  SharedValue() : SharedValue(T()) {}
  SharedValue(const T& value) {  // NOLINT(google-explicit-constructor): it stands for the value
    thread_local std::shared_ptr<const T> previous;
    if (previous == nullptr || *previous != value) previous = std::make_shared<const T>(value);
    value_ = previous;
  }

  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }

 private:
  std::shared_ptr<const T> value_;
};

}  // namespace millrace
