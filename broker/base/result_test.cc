#include "broker/base/result.h"

#include <memory>

#include <gtest/gtest.h>

namespace millrace {
namespace {

Result<int> half_of(int number) {
  if (number % 2 != 0) return Error{Errc::invalid_argument, std::to_string(number) + " is odd"};
  return number / 2;
}

Result<int> quarter_of(int number) {
  TRY_ASSIGN(const int half, half_of(number));
  return half_of(half);
}

Status check_even(int number) {
  TRY(half_of(number));
  return ok();
}

TEST(Result, carries_a_value_or_an_error_with_its_context) {
  EXPECT_EQ(*quarter_of(12), 3);
  const auto failed = quarter_of(6);
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, Errc::invalid_argument);
  EXPECT_EQ(failed.error().to_string(), "3 is odd: invalid argument");
}

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(!std::is_copy_assignable_v<Result<std::unique_ptr<int>>>);
static_assert(std::is_nothrow_move_constructible_v<Result<std::string>>);

TEST(Result, owns_its_value_through_copies_moves_and_assignments) {
  using Shared = Result<std::shared_ptr<int>>;
  const auto value = std::make_shared<int>(7);
  const Shared failed = Error{Errc::invalid_argument, std::string(100, 'x')};
  {
    Shared first = value;
    Shared second = first;
    EXPECT_EQ(value.use_count(), 3);
    first = failed;
    EXPECT_EQ(first.error().context, failed.error().context);
    EXPECT_EQ(value.use_count(), 2);
    first = std::move(second);
    EXPECT_EQ(value.use_count(), 2);
    const Shared& same = first;
    first = same;
    EXPECT_EQ(*first, value);
    first = Error{Errc::invalid_argument, std::string(100, 'y')};
    first = std::move(first).error();
    EXPECT_EQ(first.error().context, std::string(100, 'y'));
    second = value;
  }
  EXPECT_EQ(value.use_count(), 1);
}

TEST(Result, try_returns_the_error_and_passes_success) {
  EXPECT_TRUE(check_even(2));
  EXPECT_EQ(check_even(1).error().context, "1 is odd");
}

TEST(Result, reading_the_value_of_an_error_is_a_bug_that_stops_the_process) {
  EXPECT_DEATH(static_cast<void>(half_of(1).value()), "ENSURE\\(has_value\\(\\)\\) failed");
}

}  // namespace
}  // namespace millrace
