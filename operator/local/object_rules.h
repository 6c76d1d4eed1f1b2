#pragma once

#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/uuid.h"
#include "operator/kube/object.h"
#include "operator/local/object_files.h"

// The changes that an API server makes to objects before it stores them. Pure.
namespace millrace::local {

inline constexpr std::string_view kDefaultNamespace = "default";
inline constexpr size_t kNameLengthMax = 253;

// Checks kind, apiVersion, name and namespace like an API server, and returns a copy with a namespace. Error:
// invalid_argument.
Result<kube::Object> identified(const kube::Object& object);

// Uses the default namespace if the request names none, like kubectl.
kube::ObjectKey with_namespace(kube::ObjectKey key);
// The object as it is first stored: with uid, generation 1 and creationTimestamp, without status and without the fields
// that only a server may set.
kube::Object as_created(const kube::Object& object, const Uuid& uid, Timestamp now);
// The result of an update from `before` to `wanted`. The status and the fields that only a server may set stay
// unchanged. The generation grows if anything except metadata differs. Error: invalid_argument if `wanted` adds a
// finalizer to an object that is being deleted.
Result<kube::Object> as_replaced(const kube::Object& before, const kube::Object& wanted);
// Marks an object with finalizers as being deleted.
kube::Object as_deleting(const kube::Object& object, Timestamp now);
kube::Object with_resource_version(const kube::Object& object, int64_t revision);
bool has_finalizers(const kube::Object& object);

// The part of an applied object that a manager can own.
kube::Object as_applied(const kube::Object& object);
// The result of a server-side apply of `wanted` by `manager`; see kube::Client.
kube::Object merged(const StoredObject& before, const kube::Object& wanted, std::string_view manager);

}  // namespace millrace::local
