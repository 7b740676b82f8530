#include "folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace alopex {

namespace {

bool IsNote(const char* name) {
  constexpr size_t kStart = sizeof "synced-" - 1;
  return strncmp(name, "synced-", kStart) == 0 && name[kStart + strspn(name + kStart, "-0123456789")] == '\0';
}

}  // namespace

rocksdb::Status FolderLock::Take(const std::string& folder) {
  fd_ = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool is_held = fd_ >= 0 && flock(fd_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  return is_held ? rocksdb::Status::IOError("While lock file", folder) : rocksdb::Status::OK();
}

FolderLock::~FolderLock() {
  if (fd_ < 0) return;
  flock(fd_, LOCK_UN);  // a child that is being started shares it
  close(fd_);
}

void NoteSynced(const std::string& manifest, uint64_t bytes) {
  DIR* folder = opendir(manifest.substr(0, manifest.rfind('/') + 1).c_str());
  if (folder == nullptr) return;
  const std::string note = "synced" + manifest.substr(manifest.rfind('-')) + "-" + std::to_string(bytes);
  const int file = openat(dirfd(folder), note.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (file >= 0) {
    close(file);
    while (const dirent* entry = readdir(folder)) {
      if (IsNote(entry->d_name) && entry->d_name != note) unlinkat(dirfd(folder), entry->d_name, 0);
    }
  }
  closedir(folder);
}

}  // namespace alopex
