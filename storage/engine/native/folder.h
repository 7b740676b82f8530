// What guards a store's folder against mistakes that RocksDB would not notice.
#pragma once
#include <rocksdb/status.h>

#include <cstdint>
#include <string>

namespace alopex {

// RocksDB's own lock is a file, which people delete when they take it for stale. This one is on the folder itself.
class FolderLock {
 public:
  ~FolderLock();
  // Succeeds also where the file system cannot lock a folder.
  rocksdb::Status Take(const std::string& folder);

 private:
  int fd_ = -1;
};

// RocksDB believes a MANIFEST that is cut short or outdated, and deletes the data files that it does not name. So an empty file,
// `synced-000012-4711`, says how far the newest one has come, for ../missing-files.ts. That is in its name, which an older copy
// of the folder does not overwrite. It may lag behind: it is not synced, and done without where it cannot be made.
void NoteSynced(const std::string& manifest, uint64_t bytes);

}  // namespace alopex
