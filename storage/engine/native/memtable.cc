#include "memtable.h"

#include <atomic>

#include "db/memtable.h"
#include "keys.h"
#include "memory/arena.h"
#include "memtable/inlineskiplist.h"

namespace alopex {
namespace {

// An entry is two strings, each behind its length: a stored key with RocksDB's tag, and the value.
constexpr size_t kTagBytes = 8;  // the sequence number, above a byte for the kind
// A level with so many entries of a span stands for all of them. The standard error is then about a tenth.
constexpr uint64_t kSampleMin = 64;

inline Slice StringAt(const char* at) {
  uint32_t size = 0;
  const char* data = rocksdb::GetVarint32Ptr(at, at + 5, &size);
  return Slice(data, size);
}

inline const char* EndOf(const Slice& string) { return string.data() + string.size(); }

// By stored key; of equal ones, the later write first.
struct EntryOrder {
  using DecodedType = Slice;
  Slice decode_key(const char* entry) const { return StringAt(entry); }
  int operator()(const char* entry, const char* other) const { return (*this)(entry, StringAt(other)); }
  int operator()(const char* entry, const Slice& tagged) const {
    const Slice own = StringAt(entry);
    const Slice a(own.data(), own.size() - kTagBytes), b(tagged.data(), tagged.size() - kTagBytes);
    const int order = CompareStored(a, b);
    if (order != 0) return order;
    const uint64_t x = rocksdb::DecodeFixed64(EndOf(a)) >> 8, y = rocksdb::DecodeFixed64(EndOf(b)) >> 8;
    return x > y ? -1 : x < y ? 1 : 0;
  }
};

using List = rocksdb::InlineSkipList<EntryOrder>;

}  // namespace
}  // namespace alopex

// Only a member sees the levels, so this one is replaced: it is given both ends of a span, as two strings, and counts bytes.
template <>
uint64_t alopex::List::EstimateCount(const char* ends) const {
  using alopex::EndOf, alopex::StringAt;
  const Slice from = StringAt(ends), to = StringAt(EndOf(from));
  Node* before = head_;
  for (int level = GetMaxHeight() - 1;; level--) {
    Node* node = before->Next(level);
    for (; KeyIsAfterNode(from, node); node = node->Next(level)) before = node;
    uint64_t entries = 0, bytes = 0;
    for (; KeyIsAfterNode(to, node); node = node->Next(level)) {
      entries++;
      bytes += EndOf(StringAt(EndOf(StringAt(node->Key())))) - node->Key();
    }
    if (entries < alopex::kSampleMin && level > 0) continue;
    while (level-- > 0) bytes *= kBranching_;
    return bytes;
  }
}

namespace alopex {
namespace {

class Place final : public rocksdb::MemTableRep::Iterator {
 public:
  explicit Place(const List* list) : at_(list) {}
  bool Valid() const override { return at_.Valid(); }
  const char* key() const override { return at_.key(); }
  void Next() override { at_.Next(); }
  void Prev() override { at_.Prev(); }
  void Seek(const Slice& key, const char* entry) override { at_.Seek(AsEntry(key, entry)); }
  void SeekForPrev(const Slice& key, const char* entry) override { at_.SeekForPrev(AsEntry(key, entry)); }
  void SeekToFirst() override { at_.SeekToFirst(); }
  void SeekToLast() override { at_.SeekToLast(); }

 private:
  const char* AsEntry(const Slice& key, const char* entry) { return entry ? entry : rocksdb::EncodeKey(&sought_, key); }

  List::Iterator at_;
  std::string sought_;
};

class Memtable final : public rocksdb::MemTableRep {
 public:
  explicit Memtable(rocksdb::Allocator* allocator) : MemTableRep(allocator), list_(EntryOrder(), allocator) {}

  rocksdb::KeyHandle Allocate(size_t bytes, char** entry) override {
    bytes_ += bytes;
    mean_bytes_.store(bytes_ / ++entries_, std::memory_order_relaxed);
    return *entry = list_.AllocateKey(bytes);
  }
  bool InsertKey(rocksdb::KeyHandle entry) override { return list_.Insert(static_cast<char*>(entry)); }
  void Insert(rocksdb::KeyHandle entry) override { InsertKey(entry); }

  bool Contains(const char* entry) const override { return list_.Contains(entry); }
  void Get(const rocksdb::LookupKey& key, void* state, bool (*wants_more)(void*, const char*)) override {
    List::Iterator at(&list_);
    at.Seek(key.memtable_key().data());
    while (at.Valid() && wants_more(state, at.key())) at.Next();
  }
  Iterator* GetIterator(rocksdb::Arena* arena) override {
    return arena ? new (arena->AllocateAligned(sizeof(Place))) Place(&list_) : new Place(&list_);
  }

  // In entries of the mean size, by which RocksDB multiplies.
  uint64_t ApproximateNumEntries(const Slice& from, const Slice& to) override {
    std::string ends;
    rocksdb::PutLengthPrefixedSlice(&ends, from);
    rocksdb::PutLengthPrefixedSlice(&ends, to);
    const uint64_t mean = mean_bytes_.load(std::memory_order_relaxed);
    return (list_.EstimateCount(ends.data()) + mean - 1) / mean;
  }
  size_t ApproximateMemoryUsage() override { return 0; }  // beside the allocator's

 private:
  List list_;
  uint64_t entries_ = 0, bytes_ = 0;
  std::atomic<uint64_t> mean_bytes_{1};
};

// It keeps the name of RocksDB's own, which stands in a store's file of options.
class MemtableFactory final : public rocksdb::SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&, rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform*, rocksdb::Logger*) override {
    return new Memtable(allocator);
  }
  bool IsInsertConcurrentlySupported() const override { return false; }
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory() { return std::make_shared<MemtableFactory>(); }

}  // namespace alopex
