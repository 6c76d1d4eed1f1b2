#include "operator/api/quantity.h"

#include <array>
#include <charconv>
#include <string>

namespace millrace::api {

namespace {

constexpr std::array<std::string_view, 6> kDecimalUnits{"", "k", "M", "G", "T", "P"};
constexpr std::array<std::string_view, 6> kBinaryUnits{"", "Ki", "Mi", "Gi", "Ti", "Pi"};

}  // namespace

Result<double> bytes_of(std::string_view quantity) {
  double number = 0;
  const auto read =
      std::from_chars(quantity.data(), quantity.data() + quantity.size(), number, std::chars_format::fixed);
  if (read.ec == std::errc()) {
    const std::string_view unit(read.ptr, static_cast<size_t>(quantity.data() + quantity.size() - read.ptr));
    double decimal = 1, binary = 1;
    for (size_t power = 0; power < kDecimalUnits.size(); ++power, decimal *= 1000, binary *= 1024) {
      if (unit == kDecimalUnits[power]) return number * decimal;
      if (unit == kBinaryUnits[power]) return number * binary;
    }
  }
  return Error{Errc::malformed, "'" + std::string(quantity) + "' is not a valid quantity"};
}

Result<double> cpus_of(std::string_view quantity) {
  if (!quantity.ends_with('m')) return bytes_of(quantity);
  TRY_ASSIGN(const double thousandths, bytes_of(quantity.substr(0, quantity.size() - 1)));
  return thousandths / 1000;
}

}  // namespace millrace::api
