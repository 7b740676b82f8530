#include "folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <mutex>
#include <set>

namespace alopex {

using rocksdb::IOStatus;

namespace {

bool IsNote(const char* name) {
  constexpr size_t kStart = sizeof "synced-" - 1;
  return strncmp(name, "synced-", kStart) == 0 && name[kStart + strspn(name + kStart, "-0123456789")] == '\0';
}

// An open file keeps its number from being given to another.
bool LeadsElsewhere(const std::string& path, int fd) {
  struct stat there, held;
  if (fd < 0 || stat(path.c_str(), &there) != 0 || fstat(fd, &held) != 0) return false;
  return there.st_ino != held.st_ino || there.st_dev != held.st_dev;
}

struct HeldLock final : rocksdb::FileLock {
  std::string name;
  int fd;
};

// The system lets a process lock a file twice, and takes its lock away when it closes either.
std::mutex locked_mutex;
std::set<std::string>& Locked() {
  static auto* names = new std::set<std::string>;
  return *names;
}

IOStatus HeldByAnother(const std::string& name) { return IOStatus::IOError("While lock file", name); }

}  // namespace

rocksdb::Status Folder::Take(const std::string& path) {
  path_ = path;
  fd_ = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd_ < 0) return IOStatus::IOError(path, strerror(errno));
  return flock(fd_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK ? HeldByAnother(path) : IOStatus::OK();
}

void Folder::HoldIdentity() { identity_ = open((path_ + "/IDENTITY").c_str(), O_RDONLY | O_CLOEXEC); }

IOStatus Folder::InPlace() const {
  const bool is_gone = access(path_.c_str(), F_OK) != 0 && errno == ENOENT;
  if (!is_gone && !LeadsElsewhere(path_, fd_) && !LeadsElsewhere(path_ + "/IDENTITY", identity_)) return IOStatus::OK();
  return IOStatus::IOError("the folder " + path_ + " was moved, deleted or replaced while its store was open");
}

Folder::~Folder() {
  if (identity_ >= 0) close(identity_);
  if (fd_ < 0) return;
  flock(fd_, LOCK_UN);  // a child that is being started shares it
  close(fd_);
}

IOStatus TakeFileLock(const std::string& name, rocksdb::FileLock** lock) {
  std::lock_guard<std::mutex> guard(locked_mutex);
  *lock = nullptr;
  if (Locked().count(name) > 0) return HeldByAnother(name);
  const int fd = open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return errno == ENOSPC ? IOStatus::NoSpace(name, strerror(errno)) : IOStatus::IOError(name, strerror(errno));
  struct flock whole {};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  if (fcntl(fd, F_SETLK, &whole) != 0) {
    close(fd);
    return HeldByAnother(name);
  }
  auto* held = new HeldLock;
  held->name = name;
  held->fd = fd;
  Locked().insert(name);
  *lock = held;
  return IOStatus::OK();
}

void ReleaseFileLock(rocksdb::FileLock* lock) {
  auto* held = static_cast<HeldLock*>(lock);
  std::lock_guard<std::mutex> guard(locked_mutex);
  close(held->fd);
  Locked().erase(held->name);
  delete held;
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
