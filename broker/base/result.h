#pragma once

#include <new>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "broker/base/ensure.h"
#include "broker/base/errc.h"

namespace millrace {

// Why an operation failed. `context` names the object and, if a user can do something, the remedy. It does not repeat
// the text of the code.
struct Error {
  Errc code;
  std::string context;

  // Returns "context: text of the code", for people.
  std::string to_string() const {
    std::string words{millrace::to_string(code)};
    if (context.empty()) return words;
    // The context may be the text of an error that another process has sent.
    return context.ends_with(": " + words) ? context : context + ": " + words;
  }
};

struct [[nodiscard]] Unit {
  friend bool operator==(Unit, Unit) = default;
};

// A value or an Error, for failures that disks, peers or users can cause. Use ENSURE for bugs. Methods have the names
// of std::expected where both have the operation. Not thread-safe.
//
// It holds a union, because a std::variant for each of its hundreds of types slows down every build.
template <class T>
class [[nodiscard]] Result {
 public:
  using value_type = T;

  Result(T value) : value_(std::move(value)), has_value_(true) {}       // NOLINT(google-explicit-constructor)
  Result(Error error) : error_(std::move(error)), has_value_(false) {}  // NOLINT(google-explicit-constructor)
  Result(Errc code) : error_{code, {}}, has_value_(false) {}            // NOLINT(google-explicit-constructor)

  Result(const Result& other) requires std::is_copy_constructible_v<T> : has_value_(other.has_value_) {
    if (has_value_) {
      new (&value_) T(other.value_);
    } else {
      new (&error_) Error(other.error_);
    }
  }
  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) { take(other); }
  // `other` is a separate object, so it may come from this result or from something that this result owns.
  Result& operator=(Result other) noexcept {
    destroy();
    take(other);
    return *this;
  }
  ~Result() { destroy(); }

  bool has_value() const { return has_value_; }
  explicit operator bool() const { return has_value(); }

  T& value() & {
    ENSURE(has_value());
    return value_;
  }
  const T& value() const& {
    ENSURE(has_value());
    return value_;
  }
  T&& value() && {
    ENSURE(has_value());
    return std::move(value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  Error& error() & {
    ENSURE(!has_value());
    return error_;
  }
  const Error& error() const& {
    ENSURE(!has_value());
    return error_;
  }
  Error&& error() && {
    ENSURE(!has_value());
    return std::move(error_);
  }

  T value_or(T fallback) && { return has_value() ? std::move(value_) : std::move(fallback); }

 private:
  // Neither member of the union may be alive.
  void take(Result& other) {
    has_value_ = other.has_value_;
    if (has_value_) {
      new (&value_) T(std::move(other.value_));
    } else {
      new (&error_) Error(std::move(other.error_));
    }
  }
  void destroy() {
    if (has_value_) {
      value_.~T();
    } else {
      error_.~Error();
    }
  }

  union {
    T value_;
    Error error_;
  };
  bool has_value_;
};

using Status = Result<Unit>;
inline Status ok() { return Unit{}; }

// Return the error to the caller, or continue. TRY_ASSIGN also declares the value: TRY_ASSIGN(auto log, Log::open(…)).
#define MILLRACE_CONCAT_INNER(a, b) a##b
#define MILLRACE_CONCAT(a, b) MILLRACE_CONCAT_INNER(a, b)
#define TRY(expression)                                                                                             \
  do {                                                                                                              \
    if (auto millrace_try = (expression); !millrace_try) return ::millrace::Error{std::move(millrace_try).error()}; \
  } while (false)
#define TRY_ASSIGN(declaration, expression)                                                \
  auto MILLRACE_CONCAT(millrace_try_, __LINE__) = (expression);                            \
  if (!MILLRACE_CONCAT(millrace_try_, __LINE__))                                           \
    return ::millrace::Error{std::move(MILLRACE_CONCAT(millrace_try_, __LINE__)).error()}; \
  declaration = std::move(MILLRACE_CONCAT(millrace_try_, __LINE__)).value()

}  // namespace millrace
