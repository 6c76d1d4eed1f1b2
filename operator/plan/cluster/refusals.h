#pragma once

#include "operator/plan/cluster_plan.h"
