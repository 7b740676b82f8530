# The socket pump, TLS, texts and scripts without a copy, and the heap's huge pages and reserve: Node-API, and Node's libuv and OpenSSL.
{
  'targets': [{
    'target_name': 'pump',
    'sources': ['pump.cc', 'backlog.cc', 'heap_pages.cc', 'heap_reserve.cc', 'scripts.cc', 'text.cc', 'tls.cc', '../../storage/engine/native/older_glibc.cc'],
    'defines': ['NAPI_VERSION=8'],
    'cflags_cc!': ['-std=gnu++20'],
    'cflags_cc': ['-std=c++17', '-O2', '-Wall'],
    'conditions': [
      ['OS=="linux"', { 'ldflags': ['-static-libstdc++', '-Wl,--exclude-libs,ALL'] }],
    ],
    'xcode_settings': { 'CLANG_CXX_LANGUAGE_STANDARD': 'c++17', 'MACOSX_DEPLOYMENT_TARGET': '10.15' },
  }],
}
