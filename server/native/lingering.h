// Whether the thread stays awake for a client's next message. Going to sleep and being woken takes as long as a short statement,
// and longer in a virtual machine. So a client that has the server to itself is waited for a moment, as long as that pays. It does
// not when the client takes its time, or needs this very core. With several clients there is other work.
//
//     answer ─ 40 µs ─ asks ─ answer ─ 40 µs ─ asks ─ …     lingers
//     answer ─ in vain ─ asks ─ answer ─ in vain            sleeps at once for 32 turns, the next time for 64, …
#pragma once
#include <algorithm>
#include <cstdint>

namespace alopex {

class Lingering {
 public:
  static constexpr uint64_t kNanoseconds = 200'000;

  bool IsWanted() const { return turns_alone_ >= pause_; }
  uint32_t peer() const { return peer_; }

  // A turn has read from `reads` sockets, first from `peer`.
  void Read(uint32_t reads, uint32_t peer) {
    if (reads == 1 && peer == peer_) {
      turns_alone_ = std::min(turns_alone_ + 1, pause_);
      return;
    }
    peer_ = peer;
    turns_alone_ = 0;
  }

  void Ended(bool is_in_time) {
    credit_ = std::min(credit_ + (is_in_time ? 1 : -kMiss), kCreditMax);
    if (credit_ == kCreditMax) pause_ = kPauseMin;
    if (credit_ > 0) return;
    credit_ = kFirstCredit;
    turns_alone_ = 0;
    pause_ = std::min(2 * pause_, kPauseMax);
  }

 private:
  static constexpr int kMiss = 3, kFirstCredit = 6, kCreditMax = 24, kPauseMin = 16, kPauseMax = 512;

  uint32_t peer_ = 0;
  int turns_alone_ = 0, pause_ = kPauseMin, credit_ = kFirstCredit;
};

}  // namespace alopex
