// What a start needs of files (../bin), where Node's own functions would take tens of milliseconds.
//
//     mappedText(file)   a script as a string over the file's own pages: with V8's code at hand, hardly any of them is read
//     stamp(paths)       a number that changes when one of a thousand sources does
#include "scripts.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>
#include <string>

// As in text.cc.
extern "C" __attribute__((weak)) napi_status node_api_create_external_string_latin1(
    napi_env env, char* text, size_t length, napi_finalize finalize, void* hint, napi_value* result, bool* copied);

namespace {

std::string FirstArgument(napi_env env, napi_callback_info info) {
  size_t count = 1, size = 0;
  napi_value argument;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  napi_get_value_string_utf8(env, argument, nullptr, 0, &size);
  std::string text(size, '\0');
  napi_get_value_string_utf8(env, argument, &text[0], size + 1, &size);
  return text;
}

void Unmap(napi_env, void* text, void* bytes) { munmap(text, reinterpret_cast<size_t>(bytes)); }

// undefined where it cannot be mapped: whoever reads it then hears why. Like an addon's, the file may be replaced but not written over.
napi_value MappedText(napi_env env, napi_callback_info info) {
  if (!node_api_create_external_string_latin1) return nullptr;
  const int fd = open(FirstArgument(env, info).c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return nullptr;
  struct stat about;
  const size_t bytes = fstat(fd, &about) == 0 ? about.st_size : 0;
  void* const text = mmap(nullptr, bytes, PROT_READ, MAP_PRIVATE, fd, 0);
  close(fd);
  if (text == MAP_FAILED) return nullptr;
  napi_value result = nullptr;
  bool copied = false;
  void* const hint = reinterpret_cast<void*>(bytes);
  if (node_api_create_external_string_latin1(env, static_cast<char*>(text), bytes, Unmap, hint, &result, &copied) == napi_ok) return result;
  munmap(text, bytes);
  return nullptr;
}

// Each path ends with a zero. A file that is missing counts as changed.
napi_value Stamp(napi_env env, napi_callback_info info) {
  const std::string paths = FirstArgument(env, info);
  uint64_t stamp = 0;
  for (size_t at = 0; at < paths.size(); at += strlen(&paths[at]) + 1) {
    struct stat about = {};
    stat(&paths[at], &about);
#ifdef __APPLE__
    const timespec changed = about.st_ctimespec;
#else
    const timespec changed = about.st_ctim;
#endif
    const uint64_t facts[] = {uint64_t(about.st_size), uint64_t(changed.tv_sec), uint64_t(changed.tv_nsec)};
    for (const uint64_t fact : facts) stamp = (stamp ^ fact ^ (stamp >> 32)) * 0x9e3779b97f4a7c15;
  }
  napi_value result;
  napi_create_double(env, static_cast<double>(stamp >> 11), &result);
  return result;
}

}  // namespace

void AddScripts(napi_env env, napi_value exports) {
  napi_value function;
  napi_create_function(env, "mappedText", NAPI_AUTO_LENGTH, MappedText, nullptr, &function);
  napi_set_named_property(env, exports, "mappedText", function);
  napi_create_function(env, "stamp", NAPI_AUTO_LENGTH, Stamp, nullptr, &function);
  napi_set_named_property(env, exports, "stamp", function);
}
