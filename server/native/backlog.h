// See backlog.cc.
#pragma once
#include <node_api.h>

// Gives the addon its functions for a listening socket's backlog: acceptNow and peek.
void AddBacklog(napi_env env, napi_value exports);
