// Memory in pages of 2 MiB where the system has them (transparent huge pages), and in ordinary ones where not.
#pragma once
#include <cstddef>

namespace alopex {

constexpr size_t kHugePageBytes = size_t{2} << 20;

// Zeros, aligned; munmap gives them back. `bytes` is a multiple of the page. nullptr: no memory.
char* MapHugePages(size_t bytes);

}  // namespace alopex
