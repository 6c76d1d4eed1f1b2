#pragma once

#include <memory>

namespace millrace {

// An immutable value of which many objects have equal copies, such as the configuration of a topic's partitions. It
// shares its memory with the previous value that the same thread has made, if both are equal.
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
