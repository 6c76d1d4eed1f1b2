#include "operator/api/quantity.h"

#include <array>
#include <charconv>
#include <string>
#include <utility>

namespace millrace::api {

namespace {

constexpr double kKilo = 1e3, kKibi = 1024;
constexpr std::array<std::pair<std::string_view, double>, 11> kUnits{{{"", 1},
                                                                      {"k", kKilo},
                                                                      {"M", kKilo* kKilo},
                                                                      {"G", kKilo* kKilo* kKilo},
                                                                      {"T", kKilo* kKilo* kKilo* kKilo},
                                                                      {"P", kKilo* kKilo* kKilo* kKilo* kKilo},
                                                                      {"Ki", kKibi},
                                                                      {"Mi", kKibi* kKibi},
                                                                      {"Gi", kKibi* kKibi* kKibi},
                                                                      {"Ti", kKibi* kKibi* kKibi* kKibi},
                                                                      {"Pi", kKibi* kKibi* kKibi* kKibi* kKibi}}};

}  // namespace

Result<double> bytes_of(std::string_view quantity) {
  double number = 0;
  const auto read =
      std::from_chars(quantity.data(), quantity.data() + quantity.size(), number, std::chars_format::fixed);
  if (read.ec == std::errc()) {
    const std::string_view unit(read.ptr, static_cast<size_t>(quantity.data() + quantity.size() - read.ptr));
    for (const auto& [name, bytes] : kUnits) {
      if (unit == name) return number * bytes;
    }
  }
  return Error{Errc::malformed, "'" + std::string(quantity) + "' is not a valid quantity"};
}

Result<double> cpus_of(std::string_view quantity) {
  if (!quantity.ends_with('m')) return bytes_of(quantity);
  TRY_ASSIGN(const double thousandths, bytes_of(quantity.substr(0, quantity.size() - 1)));
  return thousandths / kKilo;
}

}  // namespace millrace::api
