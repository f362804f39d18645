#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <gnutls/abstract.h>

static bool import_key(gnutls_x509_privkey_t key, const uint8_t *scalar, const uint8_t *point) {
    gnutls_datum_t k = {(uint8_t *)scalar, 32}, x = {(uint8_t *)point, 32}, y = {(uint8_t *)point + 32, 32};
    return quic_lib.gnutls_x509_privkey_import_ecc_raw(key, GNUTLS_ECC_CURVE_SECP256R1, &x, &y, &k) == 0;
}

// Chromium refuses a certificate without extensions, hence the basic constraints. The signature is deterministic (RFC 6979).
static bool sign(gnutls_x509_crt_t draft, gnutls_x509_privkey_t key, const uint8_t *point, int64_t not_before, int64_t not_after) {
    // All nodes have the same issuer name, so their serial numbers must differ (RFC 5280).
    uint8_t serial[16];
    memcpy(serial, point, sizeof serial);
    // A positive integer without a leading zero.
    serial[0] = (serial[0] & 0x3f) | 0x40;
    return quic_lib.gnutls_x509_crt_set_version(draft, 3) == 0
        && quic_lib.gnutls_x509_crt_set_serial(draft, serial, sizeof serial) == 0
        && quic_lib.gnutls_x509_crt_set_dn(draft, "CN=devp2p", NULL) == 0
        && quic_lib.gnutls_x509_crt_set_activation_time(draft, not_before) == 0
        && quic_lib.gnutls_x509_crt_set_expiration_time(draft, not_after) == 0
        && quic_lib.gnutls_x509_crt_set_key(draft, key) == 0
        && quic_lib.gnutls_x509_crt_set_basic_constraints(draft, 0, -1) == 0
        && quic_lib.gnutls_x509_crt_sign2(draft, draft, key, GNUTLS_DIG_SHA256, GNUTLS_PRIVKEY_FLAG_REPRODUCIBLE) == 0;
}

// The certificate is imported from the hashed bytes, so that handshakes send exactly those.
static bool install(quic_certificate *certificate, gnutls_x509_crt_t draft, gnutls_x509_privkey_t key, void *hash) {
    uint8_t der[1024];
    size_t length = sizeof der;
    gnutls_x509_crt_t final = NULL;
    bool is_installed = quic_lib.gnutls_x509_crt_export(draft, GNUTLS_X509_FMT_DER, der, &length) == 0
        && quic_lib.gnutls_hash_fast(GNUTLS_DIG_SHA256, der, length, hash) == 0
        && quic_lib.gnutls_x509_crt_init(&final) == 0
        && quic_lib.gnutls_x509_crt_import(final, &(gnutls_datum_t){der, (unsigned)length}, GNUTLS_X509_FMT_DER) == 0
        && quic_lib.gnutls_certificate_allocate_credentials(&certificate->credentials) == 0
        && quic_lib.gnutls_certificate_set_x509_key(certificate->credentials, &final, 1, key) >= 0;
    if (final) quic_lib.gnutls_x509_crt_deinit(final);
    return is_installed;
}

quic_certificate *quic_certificate_new(const uint8_t *scalar, const uint8_t *point, int64_t not_before, int64_t not_after, void *hash) {
    quic_certificate *certificate = calloc(1, sizeof *certificate);
    if (!certificate) return NULL;
    certificate->references = 1;
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t draft = NULL;
    bool is_ready = quic_lib.gnutls_x509_privkey_init(&key) == 0 && quic_lib.gnutls_x509_crt_init(&draft) == 0
        && import_key(key, scalar, point) && sign(draft, key, point, not_before, not_after) && install(certificate, draft, key, hash);
    if (draft) quic_lib.gnutls_x509_crt_deinit(draft);
    if (key) quic_lib.gnutls_x509_privkey_deinit(key);
    if (is_ready) return certificate;
    quic_certificate_release(certificate);
    return NULL;
}

void quic_certificate_release(quic_certificate *certificate) {
    if (--certificate->references > 0) return;
    if (certificate->credentials) quic_lib.gnutls_certificate_free_credentials(certificate->credentials);
    free(certificate);
}

#endif
