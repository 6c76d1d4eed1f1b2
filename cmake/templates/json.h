// The development build compiles the members of JSON values once, with optimization, instead of in each unit. The
// operator spends most of its time in them.
#pragma once

#include <nlohmann/json.hpp>

extern template class nlohmann::basic_json<>;
extern template class std::map<std::string, nlohmann::json, std::less<>>;
