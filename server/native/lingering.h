// Whether the thread stays awake for a client's next message. Going to sleep and being woken takes as long as a short statement,
// and longer in a virtual machine. So a client that has the server to itself, and asks again as soon as it has its answer, is
// waited for a moment. With several clients there is other work, and the cores are needed for it.
//
//     answer ─ 40 µs ─ asks ─ answer ─ 40 µs ─ asks ─ …     lingers
//     answer ─ 2 ms ─ asks                                  after a few of these it sleeps at once
#pragma once
#include <algorithm>
#include <cstdint>

namespace alopex {

class Lingering {
 public:
  static constexpr uint64_t kNanoseconds = 200'000;

  bool IsWanted() const { return credit_ >= kCreditWanted; }
  // Whether anybody is alone: else no clock need be read.
  bool IsWatching() const { return turns_alone_ >= kTurnsAlone; }

  // The event loop has nothing more to do.
  void Rests(uint64_t now) { rests_since_ = now; }

  // A turn has read from `reads` sockets, first from `peer`.
  void Read(uint32_t reads, uint32_t peer) {
    const bool is_alone = reads == 1 && peer == peer_;
    peer_ = peer;
    turns_alone_ = is_alone ? std::min(turns_alone_ + 1, kTurnsAlone) : 0;
    if (!is_alone) credit_ = 0;
  }

  // The rest is over.
  void Woke(uint64_t now) {
    if (rests_since_ == 0) return;
    credit_ = std::clamp(credit_ + (now - rests_since_ < kNanoseconds ? 1 : -2), 0, kCreditMax);
    rests_since_ = 0;
  }

 private:
  static constexpr int kTurnsAlone = 16, kCreditWanted = 4, kCreditMax = 12;

  uint32_t peer_ = 0;
  int turns_alone_ = 0, credit_ = 0;
  uint64_t rests_since_ = 0;
};

}  // namespace alopex
