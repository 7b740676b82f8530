// The server's side of TLS without a socket: bytes in, bytes out. It is Node's own OpenSSL, but a channel belongs to no thread, so its
// connection can be pumped and lent like any other.
//
//     decrypt(channel, records) → so many plain bytes ─┬─ take(buffer)
//     encrypt(channel, plain)   → so many of records  ─┘
//
// What TLS itself has to say (the handshake, alerts) waits in the channel, and comes out ahead of the next records.
// As in PostgreSQL, sessions are neither resumed nor negotiated anew.
#include "tls.h"

#if __has_include(<openssl/ssl.h>)
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#endif

#if OPENSSL_VERSION_MAJOR >= 3
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace {

// As in tls-channel.ts.
enum State : uint32_t { kOpen, kEnded, kBroken, kStates };

constexpr size_t kRecordBytes = 16 * 1024;
constexpr size_t kKeptBytesMax = 256 * 1024;
constexpr unsigned char kProtocols[] = "\x0apostgresql";

struct Channel {
  // One thread has it at a time, but the first may close it at any.
  std::mutex mutex;
  SSL* ssl = nullptr;
  int64_t number = 0;
  State state = kOpen;
  std::string_view arrived;
  std::string unsaid;
  std::string* output = &unsaid;
  ~Channel() { SSL_free(ssl); }
};
using Shared = std::shared_ptr<Channel>;

// Those that are not closed, by number. Never destroyed: threads may outlive the process's static objects.
struct Channels {
  std::mutex mutex;
  std::unordered_map<int64_t, std::weak_ptr<Channel>> open;
  int64_t last = 0;
}& channels = *new Channels;

// Of the last decrypt or encrypt, until it is taken.
thread_local std::string result;

// ── what OpenSSL calls ─────────────────────────────────────────────────────────────────────────────────────────────

int ReadArrived(BIO* bio, char* to, int room) {
  std::string_view& arrived = static_cast<Channel*>(BIO_get_data(bio))->arrived;
  BIO_clear_retry_flags(bio);
  if (arrived.empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const size_t bytes = arrived.copy(to, static_cast<size_t>(room));
  arrived.remove_prefix(bytes);
  return static_cast<int>(bytes);
}

int WriteOutput(BIO* bio, const char* from, int bytes) {
  static_cast<Channel*>(BIO_get_data(bio))->output->append(from, static_cast<size_t>(bytes));
  return bytes;
}

BIO_METHOD* NewMethod() {
  BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "channel");
  BIO_meth_set_read(method, ReadArrived);
  BIO_meth_set_write(method, WriteOutput);
  BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH; });
  return method;
}

int ChooseProtocol(SSL*, const unsigned char** chosen, unsigned char* bytes, const unsigned char* offered, unsigned size, void*) {
  const int found = SSL_select_next_proto(const_cast<unsigned char**>(chosen), bytes, kProtocols, sizeof kProtocols - 1, offered, size);
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

int NoPassword(char*, int, int, void*) { return 0; }

// ── keys ───────────────────────────────────────────────────────────────────────────────────────────────────────────

class Pem {
 public:
  explicit Pem(const std::string& text) : bio_(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))) {}
  ~Pem() { BIO_free(bio_); }

  // False as soon as `use` is.
  template <typename Use>
  bool EachCertificate(Use use) {
    while (X509* certificate = PEM_read_bio_X509_AUX(bio_, nullptr, NoPassword, nullptr)) {
      const bool is_used = use(certificate);
      X509_free(certificate);
      if (!is_used) return false;
    }
    ERR_clear_error();  // the end of the text is one
    return true;
  }

  bool UseAsKey(SSL_CTX* context) {
    EVP_PKEY* key = PEM_read_bio_PrivateKey(bio_, nullptr, NoPassword, nullptr);
    const bool is_used = key && SSL_CTX_use_PrivateKey(context, key) == 1;
    EVP_PKEY_free(key);
    return is_used;
  }

 private:
  BIO* bio_;
};

bool UseChain(SSL_CTX* context, const std::string& chain) {
  int count = 0;
  return Pem(chain).EachCertificate([&](X509* each) {
    return (count++ == 0 ? SSL_CTX_use_certificate(context, each) : SSL_CTX_add1_chain_cert(context, each)) == 1;
  });
}

// Clients are asked for a certificate of these. Any is taken here, with the proof that the client has its key; who signed it is
// looked at when somebody is to be let in by it (auth/certificate.ts).
bool UseAuthorities(SSL_CTX* context, const std::string& authorities) {
  return Pem(authorities).EachCertificate([&](X509* each) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
    return X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each) == 1 && SSL_CTX_add_client_CA(context, each) == 1;
  });
}

// As Node does, a certificate that comes alone gets its chain from these, unless there are authorities. Node has warned of a bad file.
void UseExtraCertificates(SSL_CTX* context) {
  const char* file = getenv("NODE_EXTRA_CA_CERTS");
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  if (file && !chain && SSL_CTX_get_verify_mode(context) == SSL_VERIFY_NONE) SSL_CTX_load_verify_file(context, file);
  ERR_clear_error();
}

// As Node takes them: without ciphers TLS 1.2 is not spoken, and 1.3 has OpenSSL's.
bool UseCiphers(SSL_CTX* context, const std::string& of_12, const std::string& of_13, bool speaks_13) {
  return SSL_CTX_set_min_proto_version(context, of_12.empty() ? TLS1_3_VERSION : TLS1_2_VERSION) == 1 &&
         SSL_CTX_set_max_proto_version(context, speaks_13 ? TLS1_3_VERSION : TLS1_2_VERSION) == 1 &&
         (of_13.empty() || SSL_CTX_set_ciphersuites(context, of_13.c_str()) == 1) &&
         (of_12.empty() || SSL_CTX_set_cipher_list(context, of_12.c_str()) == 1);
}

// ── records ────────────────────────────────────────────────────────────────────────────────────────────────────────

State ReadRecords(Channel* channel) {
  SSL* ssl = channel->ssl;
  const bool was_established = SSL_is_init_finished(ssl);
  char plain[kRecordBytes];
  ERR_clear_error();
  for (size_t bytes = 0; SSL_read_ex(ssl, plain, sizeof plain, &bytes) == 1;) {
    result.append(plain, bytes);
    if (channel->arrived.empty() && !SSL_has_pending(ssl) && channel->unsaid.empty()) return kOpen;
  }
  const int error = SSL_get_error(ssl, 0);
  ERR_clear_error();
  if (error == SSL_ERROR_ZERO_RETURN) return kEnded;
  // In TLS 1.2 all that it says later is its refusal to negotiate anew. In 1.3 new keys can wait, but not pile up.
  const size_t unsaid_max = SSL_version(ssl) < TLS1_3_VERSION ? 0 : kRecordBytes;
  return error != SSL_ERROR_WANT_READ || (was_established && channel->unsaid.size() > unsaid_max) ? kBroken : kOpen;
}

void WriteRecords(Channel* channel, std::string_view plain) {
  size_t written = 0;
  result.reserve(result.size() + plain.size() + plain.size() / 128);
  channel->output = &result;
  if (SSL_write_ex(channel->ssl, plain.data(), plain.size(), &written) != 1) {
    channel->state = kBroken;
    ERR_clear_error();
  }
  channel->output = &channel->unsaid;
}

// ── what JavaScript calls ──────────────────────────────────────────────────────────────────────────────────────────

struct Call {
  napi_env env;
  napi_value values[6];
  Call(napi_env env, napi_callback_info info) : env(env) {
    size_t count = 6;
    napi_get_cb_info(env, info, &count, values, nullptr, nullptr);
  }
  int64_t Number(int i) const {
    int64_t value = 0;
    napi_get_value_int64(env, values[i], &value);
    return value;
  }
  std::string_view Bytes(int i) const {
    void* data = nullptr;
    size_t size = 0;
    napi_get_buffer_info(env, values[i], &data, &size);
    return {static_cast<char*>(data), size};
  }
  std::string Text(int i) const { return std::string(Bytes(i)); }
  // buffer, start, end
  std::string_view Stretch(int i) const {
    const std::string_view head = Bytes(i).substr(0, static_cast<size_t>(Number(i + 2)));
    return head.substr(std::min(head.size(), static_cast<size_t>(Number(i + 1))));
  }
  void* Handle() const {
    void* data = nullptr;
    napi_get_value_external(env, values[0], &data);
    return data;
  }
  napi_value Answer(uint64_t number) const {
    napi_value value = nullptr;
    napi_create_int64(env, static_cast<int64_t>(number), &value);
    return value;
  }
};

// One whose first argument is a channel.
struct ChannelCall : Call {
  Channel* const channel;
  const std::lock_guard<std::mutex> lock;
  ChannelCall(napi_env env, napi_callback_info info)
      : Call(env, info), channel(static_cast<Shared*>(Handle())->get()), lock(channel->mutex) {}
};

napi_value Throw(napi_env env) {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  napi_throw_error(env, nullptr, reason ? reason : "OpenSSL gives no reason");
  ERR_clear_error();
  return nullptr;
}

// context(chain, key, authorities, ciphers of TLS 1.2, of 1.3: all buffers; 1 if it speaks 1.3). Throws OpenSSL's reason.
napi_value NewContext(napi_env env, napi_callback_info info) {
  const Call call(env, info);
  ERR_clear_error();
  SSL_CTX* context = SSL_CTX_new(TLS_server_method());
  const bool is_usable = context && UseCiphers(context, call.Text(3), call.Text(4), call.Number(5) == 1) &&
                         UseAuthorities(context, call.Text(2)) && UseChain(context, call.Text(0)) && Pem(call.Text(1)).UseAsKey(context);
  if (!is_usable) {
    SSL_CTX_free(context);
    return Throw(env);
  }
  UseExtraCertificates(context);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_alpn_select_cb(context, ChooseProtocol, nullptr);
  napi_value handle = nullptr;
  napi_create_external(env, context, [](napi_env, void* data, void*) { SSL_CTX_free(static_cast<SSL_CTX*>(data)); }, nullptr, &handle);
  return handle;
}

napi_value HandleOf(napi_env env, Shared channel) {
  napi_value handle = nullptr;
  const auto forget = [](napi_env, void* data, void*) { delete static_cast<Shared*>(data); };
  napi_create_external(env, new Shared(std::move(channel)), forget, nullptr, &handle);
  return handle;
}

// accept(context): a channel that waits for a client's hello.
napi_value Accept(napi_env env, napi_callback_info info) {
  static const BIO_METHOD* const method = NewMethod();
  auto channel = std::make_shared<Channel>();
  channel->ssl = SSL_new(static_cast<SSL_CTX*>(Call(env, info).Handle()));
  BIO* bio = channel->ssl ? BIO_new(method) : nullptr;
  if (!bio) return Throw(env);
  BIO_set_data(bio, channel.get());
  BIO_set_init(bio, 1);
  SSL_set_bio(channel->ssl, bio, bio);
  SSL_set_accept_state(channel->ssl);
  const std::lock_guard lock(channels.mutex);
  channel->number = ++channels.last;
  channels.open[channel->number] = channel;
  return HandleOf(env, std::move(channel));
}

// numberOf(channel): by which another thread finds it. No other channel ever has it.
napi_value NumberOf(napi_env env, napi_callback_info info) {
  const ChannelCall call(env, info);
  return call.Answer(static_cast<uint64_t>(call.channel->number));
}

// find(number): that channel; a broken one if it is closed.
napi_value Find(napi_env env, napi_callback_info info) {
  const std::lock_guard lock(channels.mutex);
  const auto found = channels.open.find(Call(env, info).Number(0));
  Shared channel = found == channels.open.end() ? nullptr : found->second.lock();
  if (!channel) {
    channel = std::make_shared<Channel>();
    channel->state = kBroken;
  }
  return HandleOf(env, std::move(channel));
}

// decrypt(channel, buffer, start, end): the result's bytes × kStates + the channel's state.
napi_value Decrypt(napi_env env, napi_callback_info info) {
  const ChannelCall call(env, info);
  Channel* channel = call.channel;
  result.clear();
  channel->arrived = call.Stretch(1);
  if (channel->state == kOpen && !channel->arrived.empty()) channel->state = ReadRecords(channel);
  channel->arrived = {};
  return call.Answer(result.size() * kStates + channel->state);
}

// encrypt(channel, buffer, start, end): the same. A broken channel gives only its alert.
napi_value Encrypt(napi_env env, napi_callback_info info) {
  const ChannelCall call(env, info);
  Channel* channel = call.channel;
  result.assign(channel->unsaid);
  std::string().swap(channel->unsaid);
  const std::string_view plain = call.Stretch(1);
  if (channel->state != kBroken && !plain.empty()) WriteRecords(channel, plain);
  return call.Answer(result.size() * kStates + channel->state);
}

// take(buffer)
napi_value Take(napi_env env, napi_callback_info info) {
  const std::string_view room = Call(env, info).Bytes(0);
  result.copy(const_cast<char*>(room.data()), room.size());
  if (result.capacity() > kKeptBytesMax) std::string().swap(result);
  return nullptr;
}

// close(channel): its keys and buffers go, for every thread. Its goodbye is left to be said.
napi_value Close(napi_env env, napi_callback_info info) {
  const ChannelCall call(env, info);
  Channel* channel = call.channel;
  if (channel->state != kBroken && SSL_is_init_finished(channel->ssl)) SSL_shutdown(channel->ssl);
  ERR_clear_error();
  SSL_free(channel->ssl);
  channel->ssl = nullptr;
  channel->state = kBroken;
  const std::lock_guard lock(channels.mutex);
  channels.open.erase(channel->number);
  return nullptr;
}

// agreed(channel): what the handshake has settled; undefined unless that is complete and the channel not closed.
napi_value Agreed(napi_env env, napi_callback_info info) {
  const ChannelCall call(env, info);
  const SSL* ssl = call.channel->ssl;
  if (!ssl || !SSL_is_init_finished(ssl)) return nullptr;
  napi_value agreed = nullptr, value = nullptr;
  napi_create_object(env, &agreed);
  napi_create_string_latin1(env, SSL_get_version(ssl), NAPI_AUTO_LENGTH, &value);
  napi_set_named_property(env, agreed, "version", value);
  napi_create_string_latin1(env, SSL_get_cipher_name(ssl), NAPI_AUTO_LENGTH, &value);
  napi_set_named_property(env, agreed, "cipher", value);
  napi_set_named_property(env, agreed, "bits", call.Answer(static_cast<uint64_t>(SSL_get_cipher_bits(ssl, nullptr))));
  const unsigned char* protocol = nullptr;
  unsigned protocol_bytes = 0;
  SSL_get0_alpn_selected(ssl, &protocol, &protocol_bytes);
  napi_get_boolean(env, protocol_bytes > 0, &value);
  napi_set_named_property(env, agreed, "namesProtocol", value);
  const X509* peer = SSL_get0_peer_certificate(ssl);
  unsigned char* der = nullptr;
  const int der_bytes = peer ? i2d_X509(peer, &der) : 0;
  if (der_bytes > 0) {
    napi_create_buffer_copy(env, static_cast<size_t>(der_bytes), der, nullptr, &value);
    napi_set_named_property(env, agreed, "certificate", value);
    OPENSSL_free(der);
  }
  return agreed;
}

}  // namespace

// Nothing of OpenSSL is called here: the addon has to load where the program has another, or none.
void AddTls(napi_env env, napi_value exports) {
  const struct {
    const char* name;
    napi_callback function;
  } functions[] = {{"context", NewContext}, {"accept", Accept}, {"numberOf", NumberOf}, {"find", Find},    {"decrypt", Decrypt},
                   {"encrypt", Encrypt},    {"take", Take},     {"close", Close},       {"agreed", Agreed}};
  napi_value tls, value;
  napi_create_object(env, &tls);
  for (const auto& each : functions) {
    napi_create_function(env, each.name, NAPI_AUTO_LENGTH, each.function, nullptr, &value);
    napi_set_named_property(env, tls, each.name, value);
  }
  napi_create_uint32(env, OPENSSL_VERSION_MAJOR, &value);
  napi_set_named_property(env, tls, "openssl", value);
  napi_set_named_property(env, exports, "tls", tls);
}

#else
void AddTls(napi_env, napi_value) {}
#endif
