#pragma once

#include <string_view>

#include "operator/connect/workers/blueprint.h"

// How plugins get into a worker's pod. Pure.
namespace millrace::kafka_connect {

// Adds image volumes or init containers to a pod template whose first container is the worker.
void add_plugins(const Blueprint& blueprint, kube::Json& pod);

// Whether a pod or a pod template mounts a plugin as an image volume.
bool has_plugin_volumes(const kube::Json& pod);
// Whether this refusal of a pod with image volumes, by the API server or by a node, can be due to those volumes.
bool blames_image_volumes(std::string_view refusal);

}  // namespace millrace::kafka_connect
