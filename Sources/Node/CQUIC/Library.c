#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <dlfcn.h>

#define PACKAGES "libngtcp2-" QUIC_CORE_VERSION " and libngtcp2-crypto-gnutls" QUIC_HELPER_VERSION

// QUIC forbids the middlebox compatibility mode (RFC 9001, section 8.4).
#define PRIORITIES \
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:" \
    "-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:%DISABLE_TLS13_COMPAT_MODE"

struct quic_library quic_lib;

const char *quic_load(void) {
    const char *names[] = {
        "libgnutls.so.30", "libngtcp2.so." QUIC_CORE_VERSION, "libngtcp2_crypto_gnutls.so." QUIC_HELPER_VERSION};
    void *helper = NULL;
    for (size_t index = 0; index < sizeof names / sizeof *names; index++) {
        helper = dlopen(names[index], RTLD_NOW);
        if (!helper) return "libngtcp2 or its GnuTLS helper is not installed. Install the packages " PACKAGES ".";
    }
    const char *mismatch = "the installed libngtcp2 or GnuTLS doesn't match this build, which needs libngtcp2 " NGTCP2_VERSION
                           ". Update the packages " PACKAGES ", or rebuild.";
    // The helper depends on the other two, so its handle finds their symbols too.
#define RESOLVE(name) \
    if (!(quic_lib.name = dlsym(helper, #name))) return mismatch;
    QUIC_FUNCTIONS(RESOLVE)
    // A release of 1.x knows the structures of earlier releases, but not those of later ones.
    int installed = quic_lib.ngtcp2_version(0)->version_num >> 8, built = NGTCP2_VERSION_NUM >> 8;
    if (QUIC_IS_VERSION_1 ? installed < built : installed != built) return mismatch;
    if (!quic_redirect_assertions(quic_lib.ngtcp2_accept) || !quic_redirect_assertions(quic_lib.ngtcp2_crypto_encrypt_cb)) {
        return "libngtcp2's assertions can't be intercepted, so a peer could stop the process. Allow it to call mprotect.";
    }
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
