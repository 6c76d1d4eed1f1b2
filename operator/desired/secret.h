#pragma once

#include <map>
#include <string>

#include "operator/kube/object.h"

namespace millrace::desired {

// The decoded content of a Secret.
struct SecretData : std::map<std::string, std::string> {
  using std::map<std::string, std::string>::map;

  std::string get(const std::string& key) const {  // "" if the key is missing
    const auto found = find(key);
    return found == end() ? std::string() : found->second;
  }
};

SecretData data_of(const kube::Object& secret);                    // leaves out empty values
kube::Object secret(kube::Json metadata, const SecretData& data);  // leaves out empty values

}  // namespace millrace::desired
