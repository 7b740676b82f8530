// The writer thread of one engine: group commit.
//
// Everything that is queued while one fsync runs becomes one RocksDB write with one fsync. Groups are written in
// the order of the queue, and the owner hears once a group how many of its batches are done.
//
//     queue:  [a]      [b c d]     [e f]
//     disk:   write+fsync(a)  write+fsync(b c d)  write+fsync(e f)
#pragma once
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "store.h"

namespace alopex {

class Writer {
 public:
  // `done(n, status, refusals)` is called on the writer thread: the first n batches that are not done yet ended with `status`.
  using Done = std::function<void(uint32_t n, const Status& status, uint32_t refusals)>;
  Writer(std::shared_ptr<Store> store, Done done) : store_(std::move(store)), done_(std::move(done)) {}
  ~Writer() { Stop(); }

  // Queues the operations of a serialized WriteBatch. They are copied now, or, `lent`, by the thread: then the bytes stay as
  // they are until the batch is done. True: the thread sleeps, call Wake when this turn's batches are all queued. A long
  // queue wakes it by itself.
  bool Queue(const Slice& serialized, bool sync, bool has_range_deletes, bool lent, const Terms& terms);
  void Wake();
  // Instead of Wake, for an owner with nothing else to do: it writes one small batch itself, and saves the two wake-ups that
  // take a third as long as a quick disk's fsync. False: it is still queued. The disk has not been quick lately, say.
  bool WriteHere();
  // Writes what is queued and ends the thread.
  void Stop();

 private:
  struct Pending {
    uint32_t bytes, operations;
    bool sync, has_range_deletes;
    const char* lent;  // where the operations lie that are not in bytes_
    Terms terms;
  };
  void Run();
  void NoteSync(std::chrono::steady_clock::time_point began);
  // Moves the front of the queue into `group`, at most kGroupBytes; returns the number of batches. A lent batch is a group of
  // its own: `lent` tells where its operations are, to be copied when the queue is no longer locked.
  uint32_t Take(std::string* group, bool* sync, bool* has_range_deletes, Slice* lent, Terms* terms);

  std::shared_ptr<Store> store_;
  Done done_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Pending> pending_;
  std::string bytes_;  // the pending batches' operations that are not lent, one after the other
  bool awake_ = true, stop_ = false, stopped_ = false;
  uint32_t quick_syncs_ = 0;  // in a row; it belongs to whoever writes
  std::thread thread_;
};

}  // namespace alopex
