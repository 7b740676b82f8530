// A look at new connections without the event loop, for server/listening/backlog.ts. Neither call waits.
#include "backlog.h"

#include <fcntl.h>
#include <sys/socket.h>

namespace {

// acceptNow(listening): a descriptor, or -1. An error is left to the event loop, which meets it too.
napi_value AcceptNow(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument, result;
  int32_t listening = -1;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  napi_get_value_int32(env, argument, &listening);
  const int accepted = accept(listening, nullptr, nullptr);
  if (accepted >= 0) fcntl(accepted, F_SETFD, FD_CLOEXEC);
  napi_create_int32(env, accepted, &result);
  return result;
}

// peek(descriptor, buffer): how many bytes were copied, or -1. They are still to be read.
napi_value Peek(napi_env env, napi_callback_info info) {
  size_t count = 2, size = 0;
  napi_value arguments[2], result;
  int32_t descriptor = -1;
  void* bytes = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  napi_get_value_int32(env, arguments[0], &descriptor);
  napi_get_buffer_info(env, arguments[1], &bytes, &size);
  napi_create_int32(env, static_cast<int32_t>(recv(descriptor, bytes, size, MSG_PEEK | MSG_DONTWAIT)), &result);
  return result;
}

}  // namespace

void AddBacklog(napi_env env, napi_value exports) {
  napi_value function;
  napi_create_function(env, "acceptNow", NAPI_AUTO_LENGTH, AcceptNow, nullptr, &function);
  napi_set_named_property(env, exports, "acceptNow", function);
  napi_create_function(env, "peek", NAPI_AUTO_LENGTH, Peek, nullptr, &function);
  napi_set_named_property(env, exports, "peek", function);
}
