// See heap_reserve.cc.
#pragma once
#include <node_api.h>

// Gives the addon its function keepHeapReserve.
void AddHeapReserve(napi_env env, napi_value exports);
