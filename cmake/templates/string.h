// The development build compiles the members of std::string once, with optimization, instead of in each unit.
#pragma once

#include <string>

extern template class std::basic_string<char>;
