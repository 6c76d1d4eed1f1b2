#include "cmake/templates/string.h"

template class std::basic_string<char>;
