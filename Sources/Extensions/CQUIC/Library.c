#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <dlfcn.h>

#define REMEDY "Install the packages libngtcp2-16 and libngtcp2-crypto-gnutls8 (on Debian 12, from bookworm-backports)."

// QUIC forbids the middlebox compatibility mode (RFC 9001, section 8.4).
#define PRIORITIES \
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:" \
    "-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:%DISABLE_TLS13_COMPAT_MODE"

struct quic_library quic_lib;

const char *quic_load(void) {
    // The helper depends on libngtcp2 and GnuTLS, so its handle finds their symbols too.
    void *helper = dlopen("libngtcp2_crypto_gnutls.so.8", RTLD_NOW);
    if (!helper) return "libngtcp2 " NGTCP2_VERSION " or newer, with its GnuTLS helper, is not installed. " REMEDY;
    const char *outdated = "the installed libngtcp2 or GnuTLS is too old: this build needs libngtcp2 " NGTCP2_VERSION ". " REMEDY;
#define RESOLVE(name) \
    if (!(quic_lib.name = dlsym(helper, #name))) return outdated;
    QUIC_FUNCTIONS(RESOLVE)
    // A minor release knows the structures of earlier releases, but not those of later ones.
    if (quic_lib.ngtcp2_version(0)->version_num >> 8 < NGTCP2_VERSION_NUM >> 8) return outdated;
    if (quic_lib.gnutls_priority_init(&quic_lib.priorities, PRIORITIES, NULL) != 0) {
        return "GnuTLS doesn't offer the cipher suites of QUIC. Enable TLS 1.3 in its system-wide configuration.";
    }
    return NULL;
}

void quic_random(void *bytes, size_t length) {
    // No peer can cause this failure, and predictable secrets would be worse than stopping.
    if (quic_lib.gnutls_rnd(GNUTLS_RND_RANDOM, bytes, length) != 0) abort();
}

#endif
