// See tls.cc.
#pragma once
#include <node_api.h>

// Gives the addon `tls`, an object of functions, where it is compiled with the headers of OpenSSL 3 or later.
void AddTls(napi_env env, napi_value exports);
