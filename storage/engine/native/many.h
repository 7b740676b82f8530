// Many keys at once, such as the rows that an index has named. Scattered rows cost what waiting for memory or the disk costs,
// so a second thread reads a long list from its end while the caller reads it from its beginning:
//
//     pieces   [mine][mine][mine][ free ][ being read ][ done ][ done ]
//                              → caller            helper ←
//
// The caller never waits: a piece that is not done when it comes to it, it reads itself. A helper that gets no core costs
// only its start.
#pragma once
#include <memory>
#include <thread>

#include "cursor.h"
#include "store.h"

namespace alopex {

class ManyReader {
 public:
  // `points` is the caller's own reader, and outlives this one.
  ManyReader(std::shared_ptr<Store> store, PointReader* points) : store_(std::move(store)), points_(points) {}
  ~ManyReader();
  // `keys`: each as u32 length and bytes. Adds the rows that exist at `at`, in that order. The page's bytes go on counting
  // where its room ends: more than its capacity is what it needs.
  Status Read(const Slice& keys, uint32_t count, uint64_t at, PageOut* page);

 private:
  struct Work;
  // Nothing: the caller reads alone.
  std::shared_ptr<Work> Share(const Slice& keys, uint32_t count, uint64_t at);

  const std::shared_ptr<Store> store_;
  PointReader* const points_;
  std::thread helper_;
  std::weak_ptr<Work> helped_;
};

}  // namespace alopex
