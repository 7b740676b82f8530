// Many sockets, one call into JavaScript for each turn of the event loop.
//
//     poll     each readable socket is read into the slab; the reads of the turn are entries of `control`
//     check    one call: JavaScript answers all of them; the answers lie in the outbox, entries of `control` too; they are sent
//     prepare  what came into the outbox since (from promises, timers) is sent before the loop waits
//
// Several answers are sent by one system call (submission.h): each one wakes a client, and a client that is woken on this
// processor would take it from the server at once, in the middle of the turn. What the kernel does not take goes back to
// JavaScript, which gives it to Node's own stream; so do errors and the end of input. A busy thread may leave the sending to
// another one (sender.h).
//
// Sockets are duplicates of the descriptors that Node owns: one that Node has closed can never be another file's here.
//
//     control, u32 each:  0 slab bytes used   1 reads   2 outbox bytes used   3 outbox entries   4 entries left over
//                         5 the sender has been given answers since it last finished   6 peers of which it has left bytes over
//                         7 a core is free for it
//     from kReadsAt       reads: peer, start in the slab, bytes (0: the end of its input, or an error)
//     from kOutAt         outbox: peer, start, bytes; after sending the entries left over, from the first on
#define NAPI_VERSION 8
#include <errno.h>
#include <fcntl.h>
#include <node_api.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <cstdint>
#include <cstring>
#include <algorithm>
#include <vector>

#include "backlog.h"
#include "heap_pages.h"
#include "heap_reserve.h"
#include "lingering.h"
#include "scripts.h"
#include "sender.h"
#include "submission.h"
#include "text.h"
#include "tls.h"

namespace {

using alopex::SendNow;
using alopex::Submission;

enum Word { kSlabUsed, kReads, kOutboxUsed, kEntries, kLeftOver, kHandedOver, kUnsent, kHasCore };
constexpr uint32_t kReadsMax = 256, kEntriesMax = Submission::kWritesMax;
constexpr uint32_t kReadsAt = 8, kOutAt = kReadsAt + 3 * kReadsMax;
constexpr uint32_t kControlWords = kOutAt + 3 * kEntriesMax;
constexpr size_t kReadBytesMax = 64 * 1024;  // of one socket in a turn
constexpr ptrdiff_t kStackMax = 300 * 1024;  // V8 has 984 KiB
constexpr uint64_t kBusyTurns = 500;
constexpr size_t kSlabRoomMin = 2048;  // less room than this: read on in the next turn, into the next slab

struct Pump;

struct Peer {
  uv_poll_t poll;
  Pump* pump;
  uint32_t id;
  int fd;
};

struct Pump {
  napi_env env;
  uv_loop_t* loop;
  uv_check_t check;
  uv_prepare_t prepare;
  uv_async_t has_unsent;
  napi_async_cleanup_hook_handle cleanup = nullptr;
  uint32_t* control = nullptr;
  char* outbox = nullptr;
  char* slab = nullptr;
  size_t slab_bytes = 0;
  napi_ref keep_control = nullptr, keep_outbox = nullptr, keep_slab = nullptr, on_reads = nullptr, on_left_over = nullptr;
  napi_ref on_crowded = nullptr;
  std::vector<Peer*> peers;
  std::vector<uint32_t> free_ids;
  const char* stack = nullptr;  // where the event loop's own frames lie
  std::vector<pollfd> readable;
  uint32_t handles = 3;  // of libuv, not closed yet
  bool closing = false;
  Submission submission;
  uint64_t turns = 0;  // that have read something
  bool may_linger = false;
  alopex::Lingering lingering;
  alopex::Crowding crowding;
  alopex::Sender sender;
  alopex::Sender::Unsent unsent;
};

bool IsClosing(const Peer* peer) { return uv_is_closing(reinterpret_cast<const uv_handle_t*>(&peer->poll)); }

bool IsRead(const Peer* peer) { return peer && uv_is_active(reinterpret_cast<const uv_handle_t*>(&peer->poll)); }

void ReadFrom(uv_poll_t* handle, int status, int) {
  auto* peer = static_cast<Peer*>(handle->data);
  Pump* pump = peer->pump;
  uint32_t* control = pump->control;
  const size_t room = pump->slab_bytes - control[kSlabUsed];
  if (control[kReads] == kReadsMax || room < kSlabRoomMin) {
    // The next turn reads it. libuv reports an error only once, and stops polling.
    if (status < 0) uv_poll_start(handle, UV_READABLE, ReadFrom);
    return;
  }
  ssize_t got = status < 0 ? 0 : recv(peer->fd, pump->slab + control[kSlabUsed], std::min(room, kReadBytesMax), MSG_DONTWAIT);
  if (got < 0) {
    if (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR) return;
    got = 0;
  }
  if (got == 0) uv_poll_stop(handle);
  uint32_t* entry = control + kReadsAt + 3 * control[kReads]++;
  entry[0] = peer->id;
  entry[1] = control[kSlabUsed];
  entry[2] = static_cast<uint32_t>(got);
  control[kSlabUsed] += static_cast<uint32_t>(got);
}

// Sends the outbox, which has one entry for a peer at most; true when something is left over for JavaScript.
bool SendOutbox(Pump* pump) {
  uint32_t* control = pump->control;
  uint32_t* const out = control + kOutAt;
  const uint32_t entries = control[kEntries];
  Submission& submission = pump->submission;
  const bool together = entries > 1 && submission.Usable();
  if (together) {
    for (uint32_t i = 0; i < entries; i++) {
      const uint32_t* entry = out + 3 * i;
      submission.Add(pump->peers[entry[0]]->fd, pump->outbox + entry[1], entry[2]);
    }
    submission.Run();
  }
  uint32_t left = 0;
  for (uint32_t i = 0; i < entries; i++) {
    const uint32_t peer = out[3 * i], start = out[3 * i + 1], bytes = out[3 * i + 2];
    const uint32_t sent = together ? submission.Sent(i) : SendNow(pump->peers[peer]->fd, pump->outbox + start, bytes);
    if (sent == bytes) continue;
    uint32_t* rest = out + 3 * left++;
    rest[0] = peer;
    rest[1] = start + sent;
    rest[2] = bytes - sent;
  }
  control[kEntries] = 0;
  control[kLeftOver] = left;
  if (left == 0) control[kOutboxUsed] = 0;
  return left > 0;
}

void Call(Pump* pump, napi_ref function) {
  napi_env env = pump->env;
  napi_handle_scope scope;
  napi_open_handle_scope(env, &scope);
  napi_value callback, receiver, result;
  napi_get_reference_value(env, function, &callback);
  napi_get_global(env, &receiver);
  if (napi_make_callback(env, nullptr, receiver, callback, 0, nullptr, &result) == napi_pending_exception) {
    napi_value error;
    napi_get_and_clear_last_exception(env, &error);
    napi_fatal_exception(env, error);
  }
  napi_close_handle_scope(env, scope);
}

// False: it is time to finish.
bool HandOver(Pump* pump) {
  uint32_t* control = pump->control;
  const bool has_room = pump->sender.Give(control[kEntries], [&](uint32_t i) {
    const uint32_t* entry = control + kOutAt + 3 * i;
    return alopex::Sender::Answer{entry[0], pump->peers[entry[0]]->fd, pump->outbox + entry[1], entry[2]};
  });
  control[kEntries] = control[kOutboxUsed] = 0;
  control[kHandedOver] = 1;
  return has_room;
}

// As SendOutbox, behind what the sender has; what is left over is then in `unsent`.
bool SendAll(Pump* pump) {
  if (pump->control[kHandedOver] == 0) return SendOutbox(pump);
  HandOver(pump);
  pump->unsent = pump->sender.Finish();
  pump->control[kHandedOver] = 0;
  pump->control[kUnsent] = static_cast<uint32_t>(pump->unsent.size());
  return !pump->unsent.empty();
}

// The same, or by the sender.
bool SendSoon(Pump* pump) {
  const bool is_for_sender = pump->control[kHasCore] != 0 && pump->crowding.IsCrowded() && pump->sender.Start(&pump->has_unsent);
  return is_for_sender && HandOver(pump) ? false : SendAll(pump);
}

void SendAndTell(Pump* pump) {
  if (pump->control[kEntries] > 0 && SendSoon(pump)) Call(pump, pump->on_left_over);
}

void SenderHasUnsent(uv_async_t* handle) {
  auto* pump = static_cast<Pump*>(handle->data);
  if (SendAll(pump)) Call(pump, pump->on_left_over);
}

void Serve(Pump* pump) {
  if (++pump->turns == kBusyTurns) NoteBusyHeap();
  if (pump->may_linger) pump->lingering.Read(pump->control[kReads], pump->control[kReadsAt]);
  const bool is_crowded = pump->on_crowded && pump->crowding.Read(pump->loop, pump->control[kReads], pump->control[kReadsAt]);
  Call(pump, pump->on_reads);
  if (is_crowded) Call(pump, pump->on_crowded);
  SendAndTell(pump);
}

void AfterPoll(uv_check_t* handle) {
  auto* pump = static_cast<Pump*>(handle->data);
  if (pump->control[kReads] > 0) Serve(pump);
}

// Whether the event loop would have something to serve now. Its own descriptor tells, as any does that is polled.
bool HasArrivals(const Pump* pump) {
  pollfd loop = {uv_backend_fd(pump->loop), POLLIN, 0};
  return poll(&loop, 1, 0) > 0;
}

// True: the lone client has asked again, and has been read. Whatever else there is to do goes first, the event loop's way.
bool Linger(Pump* pump) {
  if (!pump->lingering.IsWanted() || uv_backend_timeout(pump->loop) == 0) return false;
  const uint64_t end = uv_hrtime() + alopex::Lingering::kNanoseconds;
  bool has_arrived = HasArrivals(pump), is_in_time = true;
  Peer* const peer = has_arrived ? nullptr : pump->peers[pump->lingering.peer()];
  while (!has_arrived && is_in_time) {
    has_arrived = HasArrivals(pump);
    is_in_time = uv_hrtime() < end;
  }
  // What comes late has come because this thread lost its core to the client.
  pump->lingering.Ended(uv_hrtime() < end);
  if (has_arrived && IsRead(peer)) ReadFrom(&peer->poll, 0, UV_READABLE);
  return pump->control[kReads] > 0;
}

void BeforePoll(uv_prepare_t* handle) {
  auto* pump = static_cast<Pump*>(handle->data);
  pump->stack = reinterpret_cast<const char*>(&pump);
  SendAndTell(pump);
  while (Linger(pump)) {
    uv_update_time(pump->loop);
    Serve(pump);
  }
}

// ── what JavaScript calls ──────────────────────────────────────────────────────────────────────────────────────────

struct Arguments {
  napi_env env;
  napi_value values[4];
  Pump* pump;
  Arguments(napi_env env, napi_callback_info info) : env(env) {
    size_t count = 4;
    void* data = nullptr;
    napi_get_cb_info(env, info, &count, values, nullptr, &data);
    pump = static_cast<Pump*>(data);
  }
  int32_t Number(int i) const {
    int32_t value = -1;
    napi_get_value_int32(env, values[i], &value);
    return value;
  }
  char* Bytes(int i, size_t* size) const {
    void* data = nullptr;
    napi_get_buffer_info(env, values[i], &data, size);
    return static_cast<char*>(data);
  }
  Peer* PeerAt(int i) const {
    const int32_t id = Number(i);
    Peer* peer = id >= 0 && static_cast<size_t>(id) < pump->peers.size() ? pump->peers[id] : nullptr;
    return peer && !IsClosing(peer) ? peer : nullptr;
  }
};

// For a function without arguments.
Pump* PumpOf(napi_env env, napi_callback_info info) {
  void* data = nullptr;
  napi_get_cb_info(env, info, nullptr, nullptr, nullptr, &data);
  return static_cast<Pump*>(data);
}

void Keep(napi_env env, napi_ref* reference, napi_value value) {
  if (*reference) napi_delete_reference(env, *reference);
  napi_create_reference(env, value, 1, reference);
}

// attach(fd): the peer's number, or -1 when the descriptor cannot be used.
napi_value Attach(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Pump* pump = in.pump;
  int32_t id = -1;
  const int fd = fcntl(in.Number(0), F_DUPFD_CLOEXEC, 3);
  if (fd >= 0) {
    auto* peer = new Peer;
    if (uv_poll_init_socket(pump->loop, &peer->poll, fd) != 0) {
      delete peer;
      close(fd);
    } else {
      if (pump->free_ids.empty()) {
        id = static_cast<int32_t>(pump->peers.size());
        pump->peers.push_back(peer);
      } else {
        id = static_cast<int32_t>(pump->free_ids.back());
        pump->free_ids.pop_back();
        pump->peers[id] = peer;
      }
      peer->poll.data = peer;
      peer->pump = pump;
      peer->id = static_cast<uint32_t>(id);
      peer->fd = fd;
      pump->handles++;
      uv_poll_start(&peer->poll, UV_READABLE, ReadFrom);
    }
  }
  napi_value result;
  napi_create_int32(env, id, &result);
  return result;
}

// One of libuv's handles has been closed; with the last one, at the end of the environment, the pump goes.
void Forget(Pump* pump) {
  if (--pump->handles > 0 || !pump->closing) return;
  napi_remove_async_cleanup_hook(pump->cleanup);
  delete pump;
}

void Release(Peer* peer) {
  uv_close(reinterpret_cast<uv_handle_t*>(&peer->poll), [](uv_handle_t* handle) {
    auto* peer = static_cast<Peer*>(handle->data);
    Pump* pump = peer->pump;
    close(peer->fd);
    pump->peers[peer->id] = nullptr;
    pump->free_ids.push_back(peer->id);
    delete peer;
    Forget(pump);
  });
}

// detach(peer): lets the socket go. The number is another's only in a later turn. Outbox and sender must have nothing for it.
napi_value Detach(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Peer* peer = in.PeerAt(0);
  if (peer) Release(peer);
  return nullptr;
}

// read(peer, on)
napi_value Read(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Peer* peer = in.PeerAt(0);
  bool on = false;
  napi_get_value_bool(env, in.values[1], &on);
  if (!peer) return nullptr;
  if (on) {
    uv_poll_start(&peer->poll, UV_READABLE, ReadFrom);
  } else {
    uv_poll_stop(&peer->poll);
  }
  return nullptr;
}

// send(): the outbox; the left-over entries are then in `control`.
napi_value Send(napi_env env, napi_callback_info info) {
  SendAll(PumpOf(env, info));
  return nullptr;
}

// sendSoon(): the same, but the answers may not have left when it returns.
napi_value MaySendLater(napi_env env, napi_callback_info info) {
  SendSoon(PumpOf(env, info));
  return nullptr;
}

// useSender(onCrowded): from now on another thread may send (sender.h). The function says in `control` whether a core is free.
napi_value UseSender(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Keep(env, &in.pump->on_crowded, in.values[0]);
  return nullptr;
}

// senderIdleMs(): for how long it has lingered on a core that nobody wanted.
napi_value SenderIdleMs(napi_env env, napi_callback_info info) {
  napi_value ms;
  napi_create_double(env, static_cast<double>(PumpOf(env, info)->sender.idle_nanoseconds()) / 1e6, &ms);
  return ms;
}

// incomingCore(fd): the core on which its last bytes came in; -1 where the system does not say.
napi_value IncomingCore(napi_env env, napi_callback_info info) {
  int core = -1;
#ifdef SO_INCOMING_CPU
  socklen_t size = sizeof core;
  if (getsockopt(Arguments(env, info).Number(0), SOL_SOCKET, SO_INCOMING_CPU, &core, &size) != 0) core = -1;
#endif
  napi_value result;
  napi_create_int32(env, core, &result);
  return result;
}

// unsent(): what the sender has left over: peer, bytes, peer, bytes …
napi_value TakeUnsent(napi_env env, napi_callback_info info) {
  Pump* pump = PumpOf(env, info);
  napi_value list, value;
  napi_create_array(env, &list);
  uint32_t at = 0;
  for (const auto& [peer, bytes] : pump->unsent) {
    napi_create_uint32(env, peer, &value);
    napi_set_element(env, list, at++, value);
    napi_create_buffer_copy(env, bytes.size(), bytes.data(), nullptr, &value);
    napi_set_element(env, list, at++, value);
  }
  pump->unsent.clear();
  pump->control[kUnsent] = 0;
  return list;
}

// sendBytes(peer, buffer, bytes): how many the kernel took.
napi_value SendBytes(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Peer* peer = in.PeerAt(0);
  size_t size = 0;
  const char* bytes = in.Bytes(1, &size);
  napi_value result;
  napi_create_uint32(env, peer ? SendNow(peer->fd, bytes, static_cast<size_t>(in.Number(2))) : 0, &result);
  return result;
}

// slab(buffer): what is read from now on goes there.
napi_value Slab(napi_env env, napi_callback_info info) {
  Arguments in(env, info);
  Keep(env, &in.pump->keep_slab, in.values[0]);
  in.pump->slab = in.Bytes(0, &in.pump->slab_bytes);
  in.pump->control[kSlabUsed] = 0;
  return nullptr;
}

// avoidHugePages()
napi_value NoHugePages(napi_env, napi_callback_info) {
  AvoidHugePages();
  return nullptr;
}

// linger(): from now on a lone client is waited for (lingering.h).
napi_value MayLinger(napi_env env, napi_callback_info info) {
  Arguments(env, info).pump->may_linger = true;
  return nullptr;
}

// arrived(): whether the event loop would have something to serve now.
napi_value Arrived(napi_env env, napi_callback_info info) {
  napi_value result;
  napi_get_boolean(env, HasArrivals(PumpOf(env, info)), &result);
  return result;
}

// Whoever is answered in the middle of a turn needs some stack.
bool HasStack(const Pump* pump) { return pump->stack && pump->stack - reinterpret_cast<const char*>(&pump) < kStackMax; }

// hasStack(): whether enough of it is left for that.
napi_value StackIsLeft(napi_env env, napi_callback_info info) {
  napi_value result;
  napi_get_boolean(env, HasStack(PumpOf(env, info)), &result);
  return result;
}

// readNow(): what sockets have is read in the middle of a turn, as the event loop would; whether there was anything.
napi_value ReadNow(napi_env env, napi_callback_info info) {
  Pump* pump = PumpOf(env, info);
  if (HasStack(pump)) {
    pump->readable.clear();
    for (Peer* peer : pump->peers) pump->readable.push_back({IsRead(peer) ? peer->fd : -1, POLLIN, 0});
    if (poll(pump->readable.data(), pump->readable.size(), 0) > 0) {
      for (size_t i = 0; i < pump->readable.size(); i++) {
        if (pump->readable[i].revents != 0) ReadFrom(&pump->peers[i]->poll, 0, UV_READABLE);
      }
    }
  }
  napi_value result;
  napi_get_boolean(env, pump->control[kReads] > 0, &result);
  return result;
}

// The environment ends: an asynchronous hook, because libuv lets go of handles in its loop.
void CleanUp(napi_async_cleanup_hook_handle, void* data) {
  auto* pump = static_cast<Pump*>(data);
  pump->closing = true;
  pump->sender.Stop();
  for (Peer* peer : pump->peers) {
    if (peer && !IsClosing(peer)) Release(peer);
  }
  uv_close(reinterpret_cast<uv_handle_t*>(&pump->check), [](uv_handle_t* h) { Forget(static_cast<Pump*>(h->data)); });
  uv_close(reinterpret_cast<uv_handle_t*>(&pump->prepare), [](uv_handle_t* h) { Forget(static_cast<Pump*>(h->data)); });
  uv_close(reinterpret_cast<uv_handle_t*>(&pump->has_unsent), [](uv_handle_t* h) { Forget(static_cast<Pump*>(h->data)); });
}

// open(control, outbox, onReads, onLeftOver): an object of functions.
napi_value Open(napi_env env, napi_callback_info info) {
  auto* pump = new Pump;
  Arguments in(env, info);
  pump->env = env;
  size_t size = 0;
  pump->control = reinterpret_cast<uint32_t*>(in.Bytes(0, &size));
  pump->outbox = in.Bytes(1, &size);
  Keep(env, &pump->keep_control, in.values[0]);
  Keep(env, &pump->keep_outbox, in.values[1]);
  Keep(env, &pump->on_reads, in.values[2]);
  Keep(env, &pump->on_left_over, in.values[3]);
  napi_get_uv_event_loop(env, &pump->loop);
  uv_check_init(pump->loop, &pump->check);
  uv_prepare_init(pump->loop, &pump->prepare);
  uv_async_init(pump->loop, &pump->has_unsent, SenderHasUnsent);
  pump->check.data = pump->prepare.data = pump->has_unsent.data = pump;
  uv_check_start(&pump->check, AfterPoll);
  uv_prepare_start(&pump->prepare, BeforePoll);
  uv_unref(reinterpret_cast<uv_handle_t*>(&pump->check));
  uv_unref(reinterpret_cast<uv_handle_t*>(&pump->prepare));
  uv_unref(reinterpret_cast<uv_handle_t*>(&pump->has_unsent));
  napi_add_async_cleanup_hook(env, CleanUp, pump, &pump->cleanup);

  napi_value result;
  napi_create_object(env, &result);
  const struct {
    const char* name;
    napi_callback function;
  } functions[] = {{"attach", Attach}, {"detach", Detach},       {"read", Read},
                   {"send", Send},     {"sendBytes", SendBytes}, {"slab", Slab},
                   {"arrived", Arrived}, {"readNow", ReadNow}, {"hasStack", StackIsLeft}, {"linger", MayLinger},
                   {"sendSoon", MaySendLater}, {"useSender", UseSender}, {"unsent", TakeUnsent},
                   {"senderIdleMs", SenderIdleMs}, {"avoidHugePages", NoHugePages}, {"incomingCore", IncomingCore}};
  for (const auto& f : functions) {
    napi_value function;
    napi_create_function(env, f.name, NAPI_AUTO_LENGTH, f.function, pump, &function);
    napi_set_named_property(env, result, f.name, function);
  }
  return result;
}

// useHugePages(): whether the heap grows in them from now on.
napi_value UseHugePages(napi_env env, napi_callback_info) {
  napi_value result;
  napi_get_boolean(env, UseHugePagesForHeap(), &result);
  return result;
}

napi_value Init(napi_env env, napi_value exports) {
  napi_value open, words, use_huge_pages;
  napi_create_function(env, "useHugePages", NAPI_AUTO_LENGTH, UseHugePages, nullptr, &use_huge_pages);
  napi_set_named_property(env, exports, "useHugePages", use_huge_pages);
  napi_create_function(env, "open", NAPI_AUTO_LENGTH, Open, nullptr, &open);
  napi_set_named_property(env, exports, "open", open);
  napi_create_uint32(env, kControlWords, &words);
  napi_set_named_property(env, exports, "controlWords", words);
  AddBacklog(env, exports);
  AddHeapReserve(env, exports);
  AddTexts(env, exports);
  AddScripts(env, exports);
  AddTls(env, exports);
  return exports;
}

}  // namespace

NAPI_MODULE(NODE_GYP_MODULE_NAME, Init)
