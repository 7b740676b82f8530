// See scripts.cc.
#pragma once
#include <node_api.h>

// Gives the addon its functions for a start: mappedText and stamp.
void AddScripts(napi_env env, napi_value exports);
