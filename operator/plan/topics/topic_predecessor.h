#pragma once

#include "operator/plan/topics/topic_plan.h"
