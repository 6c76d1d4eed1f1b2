#pragma once

#include <map>
#include <string>
#include <string_view>

#include "operator/kube/http/http.h"
#include "operator/kube/kinds.h"
#include "operator/kube/object.h"

// Encodes requests to an API server and decodes its responses. Pure.
namespace millrace::kube::http {

// /apis/apps/v1/namespaces/NS/statefulsets/NAME. Without a name: the path of the list. Without a namespace: the path
// for all namespaces.
std::string path_of(const kube::Kind& kind, std::string_view name_space, std::string_view name);
// "a=1,b=2", URL-encoded. For labels and for fields.
std::string selector_text(const std::map<std::string, std::string>& selector);

// The object in a response, trimmed(). Errors: those of kube::Client. `about` describes the request.
Result<kube::Object> object_of(const HttpAnswer& answer, const std::string& about);
// Converts a Status object (meta/v1) with the HTTP status `code` to an error.
Error error_of(int code, const kube::Object& status, const std::string& about);
// Removes the managed fields of an object, which only the server needs.
kube::Object trimmed(kube::Json object);

}  // namespace millrace::kube::http
