// A thread that sends answers for a busy one. Sending takes a third of a short statement's time, most of it in the kernel's network
// code; handing the bytes over takes less than half of that.
//
//     the pump    Give, Give, …   Finish: sends what is still there by itself, and gets what the kernel has not taken
//     the thread  takes all that was given, sends it, lingers, sleeps
//
// Waking it would cost the pump half of what it saves, and make the answer late. So it lingers, and meanwhile leaves its core to whoever
// wants it.
//
// Only one of them sends at a time, so answers leave in their order. Once the kernel has left some of a peer's bytes, all that
// follow for that peer are kept too, and the pump is called to finish.
#pragma once
#ifdef __linux__
#include <sys/prctl.h>
#endif
#include <sched.h>
#include <uv.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "submission.h"

namespace alopex {

class Sender {
 public:
  struct Answer {
    uint32_t peer;
    int fd;
    const char* bytes;
    uint32_t size;
  };
  // By peer.
  using Unsent = std::map<uint32_t, std::string>;

  // `on_unsent` is signalled when there is something to finish. False: the system has no thread to give.
  bool Start(uv_async_t* on_unsent) {
    on_unsent_ = on_unsent;
    if (!is_started_) is_started_ = uv_thread_create(&thread_, [](void* self) { static_cast<Sender*>(self)->Run(); }, this) == 0;
    return is_started_;
  }

  void Stop() {
    if (!is_started_) return;
    Finish();
    {
      std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    has_work_.notify_one();
    uv_thread_join(&thread_);
    is_started_ = false;
  }

  // `answer_at(i)` gives each. Their descriptors have to stay open until Finish. False: so much waits that it is time to finish.
  template <typename AnswerAt>
  bool Give(uint32_t count, AnswerAt answer_at) {
    std::unique_lock lock(mutex_);
    for (uint32_t i = 0; i < count; i++) {
      const Answer answer = answer_at(i);
      given_.entries.push_back({answer.peer, answer.fd, answer.size});
      given_.bytes.append(answer.bytes, answer.size);
    }
    const bool has_room = given_.bytes.size() < kBytesMax;
    lock.unlock();
    if (count > 0) {
      gifts_++;
      has_work_.notify_one();
    }
    return has_room;
  }

  // The time in which it has had a core that nobody wanted. To the system that core was busy.
  uint64_t idle_nanoseconds() const { return idle_nanoseconds_; }

  Unsent Finish() {
    std::unique_lock lock(mutex_);
    is_finishing_ = true;
    has_sent_.wait(lock, [this] { return !is_sending_; });
    is_finishing_ = false;
    Send(&given_);
    Unsent unsent;
    unsent.swap(unsent_);
    return unsent;
  }

 private:
  static constexpr size_t kBytesMax = 256 * 1024;
  static constexpr uint64_t kLingerNanoseconds = 300'000;
  // If giving way takes longer, another thread has run.
  static constexpr uint64_t kVainNanoseconds = 5'000;

  struct Batch {
    struct Entry {
      uint32_t peer;
      int fd;
      uint32_t size;
    };
    std::vector<Entry> entries;
    std::string bytes;
  };

  void Run() {
#ifdef __linux__
    prctl(PR_SET_NAME, "alopex-sender");
#endif
    Batch batch;
    std::unique_lock lock(mutex_);
    for (;;) {
      if (given_.entries.empty()) {
        const uint32_t gifts = gifts_;
        lock.unlock();
        Linger(gifts);
        lock.lock();
      }
      has_work_.wait(lock, [this] { return is_stopping_ || (!given_.entries.empty() && !is_finishing_); });
      if (is_stopping_) return;
      std::swap(batch, given_);
      is_sending_ = true;
      lock.unlock();
      Send(&batch);
      if (!unsent_.empty()) uv_async_send(on_unsent_);
      lock.lock();
      is_sending_ = false;
      has_sent_.notify_one();
    }
  }

  void Linger(uint32_t gifts) {
    uint64_t now = uv_hrtime(), idle = 0;
    for (const uint64_t end = now + kLingerNanoseconds; gifts_ == gifts && now < end;) {
      const uint64_t before = now;
      sched_yield();
      now = uv_hrtime();
      if (now - before < kVainNanoseconds) idle += now - before;
    }
    idle_nanoseconds_ += idle;
  }

  void Send(Batch* batch) {
    const char* bytes = batch->bytes.data();
    for (const auto& [peer, fd, size] : batch->entries) {
      const uint32_t sent = unsent_.count(peer) > 0 ? 0 : SendNow(fd, bytes, size);
      if (sent < size) unsent_[peer].append(bytes + sent, size - sent);
      bytes += size;
    }
    batch->entries.clear();
    batch->bytes.clear();
  }

  uv_thread_t thread_;
  uv_async_t* on_unsent_ = nullptr;
  bool is_started_ = false;
  std::mutex mutex_;
  std::condition_variable has_work_, has_sent_;
  Batch given_;
  std::atomic<uint32_t> gifts_{0};
  std::atomic<uint64_t> idle_nanoseconds_{0};
  bool is_sending_ = false, is_finishing_ = false, is_stopping_ = false;
  Unsent unsent_;  // of whoever sends
};

// Whether answers are worth handing over: while the pump's thread is busy, with more than one client. Else they would only be later.
class Crowding {
 public:
  bool IsCrowded() const { return is_crowded_; }

  // A turn has read from `reads` sockets, first from `peer`. True: it has looked anew, and found a crowd.
  bool Read(uv_loop_t* loop, uint32_t reads, uint32_t peer) {
    if (reads > 1 || peer != peer_) changes_++;
    peer_ = peer;
    const uint64_t ms = uv_now(loop) - since_ms_;
    if (ms < kLookMs) return false;
    const uint64_t idle = uv_metrics_idle_time(loop);
    is_crowded_ = changes_ >= kChangesMin && static_cast<double>(idle - idle_) / 1e6 < kIdleShareMax * static_cast<double>(ms);
    since_ms_ += ms;
    idle_ = idle;
    changes_ = 0;
    return is_crowded_;
  }

 private:
  static constexpr uint64_t kLookMs = 20;
  static constexpr uint32_t kChangesMin = 4;
  static constexpr double kIdleShareMax = 0.5;

  uint64_t since_ms_ = 0, idle_ = 0;
  uint32_t peer_ = 0, changes_ = 0;
  bool is_crowded_ = false;
};

}  // namespace alopex
