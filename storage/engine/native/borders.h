// A compaction ends a data file where a table ends, unless the file would be small. So a large table has files of its own:
// dropping it deletes them, and VACUUM rewrites no other table with it.
#pragma once
#include <rocksdb/sst_partitioner.h>

#include "keys.h"

namespace alopex {

// The space, database and storage id that a key begins with (storage/keys/map.ts).
inline Slice TableOf(const Slice& stored) {
  constexpr unsigned char kOneByteMax = 0xf0;
  const Slice key = UserKey(stored);
  size_t end = 1;
  for (int ids = 0; ids < 2 && end < key.size(); ids++) {
    const auto first = static_cast<unsigned char>(key[end]);
    end += first <= kOneByteMax ? 1 : 1 + first - kOneByteMax;
  }
  return Slice(key.data(), std::min(end, key.size()));
}

class TableBorders final : public rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return "alopex.borders.1"; }
  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& at) override {
    const bool ends = at.current_output_file_size >= kFileBytesMin &&
                      !IsSameKey(TableOf(*at.prev_user_key), TableOf(*at.current_user_key));
    return ends ? rocksdb::kRequired : rocksdb::kNotRequired;
  }
  bool CanDoTrivialMove(const Slice&, const Slice&) override { return true; }

 private:
  static constexpr uint64_t kFileBytesMin = uint64_t{4} << 20;
};

class TableBordersFactory final : public rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return "alopex.borders.1"; }
  std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(const rocksdb::SstPartitioner::Context&) const override {
    return std::make_unique<TableBorders>();
  }
};

}  // namespace alopex
