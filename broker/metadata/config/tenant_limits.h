#pragma once

#include <cstddef>

// What one tenant may hold in a cluster. The controller enforces it, and the operator explains it.
namespace millrace::metadata {

// The mirrors of a tenant have the names NAMESPACE_NAME. They count whether or not they still have an owner.
inline constexpr size_t kMirrorsOfTenantMax = 8;

}  // namespace millrace::metadata
