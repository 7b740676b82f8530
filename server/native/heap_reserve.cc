// Room beyond the heap's limit. A statement looks at the heap between its steps (sql/types/heap.ts), but one step may make a value
// that does not fit, and V8 would end the process with every session in it. It asks first, though, and is given more:
//
//     0 ────────── limit ────────── + reserve ── + last
//                  statements are refused by this one all the while
//
// V8 returns to the limit when a collection has brought the heap well below it. A heap that outgrows the reserve too is Node's affair
// again, which ends the thread or the process.
//
// V8's functions are found by names that hold their signatures: where one is missing, there is no reserve.
#include "heap_reserve.h"

#include <dlfcn.h>

#include <cstddef>

namespace {

// The longest text takes 1 GiB, and is copied once.
constexpr size_t kReserveBytes = size_t{2} << 30, kLastBytes = size_t{64} << 20;
constexpr double kRestoredBelow = 0.7;

using NearLimit = size_t (*)(void* data, size_t limit, size_t first_limit);

template <typename Function>
Function* Found(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_DEFAULT, name));
}

const auto current_isolate = Found<void*()>("_ZN2v87Isolate10GetCurrentEv");
const auto add_callback = Found<void(void*, NearLimit, void*)>("_ZN2v87Isolate24AddNearHeapLimitCallbackEPFmPvmmES1_");
const auto remove_callback = Found<void(void*, NearLimit, size_t)>("_ZN2v87Isolate27RemoveNearHeapLimitCallbackEPFmPvmmEm");
const auto restore_below = Found<void(void*, double)>("_ZN2v87Isolate36AutomaticallyRestoreInitialHeapLimitEd");

size_t Raise(void* isolate, size_t limit, size_t first_limit) {
  if (limit < first_limit + kReserveBytes) return first_limit + kReserveBytes;
  remove_callback(isolate, Raise, 0);
  return limit + kLastBytes;
}

// For the calling thread's heap, once.
napi_value KeepHeapReserve(napi_env, napi_callback_info) {
  if (!current_isolate || !add_callback || !remove_callback || !restore_below) return nullptr;
  void* const isolate = current_isolate();
  add_callback(isolate, Raise, isolate);
  restore_below(isolate, kRestoredBelow);
  return nullptr;
}

}  // namespace

void AddHeapReserve(napi_env env, napi_value exports) {
  napi_value function;
  napi_create_function(env, "keepHeapReserve", NAPI_AUTO_LENGTH, KeepHeapReserve, nullptr, &function);
  napi_set_named_property(env, exports, "keepHeapReserve", function);
}
