// Several writes in one system call. Linux runs the writes of io_submit one after the other before it returns when the
// descriptors do not block (which is why it is not used for files here); the results lie in memory that is shared with
// the kernel. Where it cannot be had, the answers are sent one by one.
#pragma once
#include <errno.h>
#ifdef __linux__
#include <linux/aio_abi.h>
#endif
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>

namespace alopex {

// How many bytes the kernel took. Node ignores SIGPIPE, so that a write to a client that has gone is an error like any other.
inline uint32_t SendNow(int fd, const char* bytes, size_t size) {
  ssize_t sent;
  do sent = send(fd, bytes, size, MSG_DONTWAIT);
  while (sent < 0 && errno == EINTR);
  return sent < 0 ? 0 : static_cast<uint32_t>(sent);
}

class Submission {
 public:
  static constexpr uint32_t kWritesMax = 256;

#ifdef __linux__
  ~Submission() {
    if (context_) syscall(SYS_io_destroy, context_);
  }
  bool Usable() {
    if (!tried_) {
      tried_ = true;
      if (syscall(SYS_io_setup, kWritesMax, &context_) != 0) context_ = 0;
      if (context_ && Ring()->magic != kMagic) usable_ = false;
    }
    return context_ && usable_;
  }
  void Add(int fd, const char* bytes, uint32_t size) {
    iocb* write = &writes_[count_];
    memset(write, 0, sizeof *write);
    write->aio_data = count_;
    write->aio_lio_opcode = IOCB_CMD_PWRITE;
    write->aio_fildes = static_cast<uint32_t>(fd);
    write->aio_buf = reinterpret_cast<uint64_t>(bytes);
    write->aio_nbytes = size;
    list_[count_] = write;
    results_[count_++] = 0;
  }
  // Runs what was added; then Sent(i) is what the kernel took of the i-th: 0 also for an error.
  void Run() {
    const long run = syscall(SYS_io_submit, context_, count_, list_);
    if (run < 0) usable_ = false;
    Header* ring = Ring();
    long seen = 0;
    uint32_t head = ring->head;
    const uint32_t tail = __atomic_load_n(&ring->tail, __ATOMIC_ACQUIRE);
    for (; head != tail; head = (head + 1) % ring->entries, seen++) Take(ring->events[head]);
    __atomic_store_n(&ring->head, head, __ATOMIC_RELEASE);
    for (io_event event; seen < run; seen++) {  // nothing, as long as the kernel does as said above
      while (syscall(SYS_io_getevents, context_, 1, 1, &event, nullptr) < 0 && errno == EINTR);
      Take(event);
      usable_ = false;
    }
    count_ = 0;
  }
  uint32_t Sent(uint32_t i) const { return results_[i]; }

 private:
  // The kernel's completion ring (struct aio_ring in its fs/aio.c; liburing's predecessor libaio reads it the same way).
  struct Header {
    uint32_t id, entries, head, tail, magic, compatible, incompatible, bytes;
    io_event events[1];
  };
  static constexpr uint32_t kMagic = 0xa10a10a1;
  void Take(const io_event& event) { results_[event.data] = event.res < 0 ? 0 : static_cast<uint32_t>(event.res); }
  Header* Ring() const { return reinterpret_cast<Header*>(context_); }

  aio_context_t context_ = 0;
  bool tried_ = false, usable_ = true;
  uint32_t count_ = 0;
  iocb writes_[kWritesMax];
  iocb* list_[kWritesMax];
  uint32_t results_[kWritesMax];
#else
  bool Usable() { return false; }
  void Add(int, const char*, uint32_t) {}
  void Run() {}
  uint32_t Sent(uint32_t) const { return 0; }
#endif
};

}  // namespace alopex
