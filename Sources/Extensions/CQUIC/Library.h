// The functions of libngtcp2 and GnuTLS.
//
// Tools/setup touches this file, because a build doesn't notice that a missing header has been installed.

#ifndef STARLING_CQUIC_LIBRARY_H
#define STARLING_CQUIC_LIBRARY_H

#include "CQUIC.h"

#if defined(__linux__) && defined(__LP64__) && __has_include(<ngtcp2/ngtcp2_crypto_gnutls.h>) && __has_include(<gnutls/gnutls.h>)
#include <ngtcp2/version.h>
// With Debian 12's version 0.12, one packet can abort the process.
#if NGTCP2_VERSION_NUM >= 0x010b00 && NGTCP2_VERSION_NUM < 0x020000
#define QUIC_IS_BUILT
#endif
#endif

#ifdef QUIC_IS_BUILT

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#define QUIC_FUNCTIONS(F) \
    F(gnutls_alpn_get_selected_protocol) F(gnutls_alpn_set_protocols) F(gnutls_certificate_allocate_credentials) \
    F(gnutls_certificate_free_credentials) F(gnutls_certificate_get_peers) F(gnutls_certificate_set_x509_key) \
    F(gnutls_credentials_set) F(gnutls_deinit) F(gnutls_handshake_set_hook_function) F(gnutls_hash_fast) F(gnutls_init) \
    F(gnutls_prf_rfc5705) F(gnutls_priority_init) F(gnutls_priority_set) F(gnutls_rnd) F(gnutls_session_get_ptr) \
    F(gnutls_session_set_ptr) F(gnutls_session_set_verify_function) F(gnutls_x509_crt_deinit) F(gnutls_x509_crt_export) \
    F(gnutls_x509_crt_import) F(gnutls_x509_crt_init) F(gnutls_x509_crt_set_activation_time) \
    F(gnutls_x509_crt_set_basic_constraints) F(gnutls_x509_crt_set_dn) F(gnutls_x509_crt_set_expiration_time) \
    F(gnutls_x509_crt_set_key) F(gnutls_x509_crt_set_serial) F(gnutls_x509_crt_set_version) F(gnutls_x509_crt_sign2) \
    F(gnutls_x509_privkey_deinit) F(gnutls_x509_privkey_import_ecc_raw) F(gnutls_x509_privkey_init) \
    F(ngtcp2_accept) F(ngtcp2_conn_client_new_versioned) F(ngtcp2_conn_del) F(ngtcp2_conn_extend_max_offset) \
    F(ngtcp2_conn_extend_max_stream_offset) F(ngtcp2_conn_get_expiry) F(ngtcp2_conn_get_path) F(ngtcp2_conn_get_pto) \
    F(ngtcp2_conn_get_path_max_tx_udp_payload_size) F(ngtcp2_conn_get_send_quantum) F(ngtcp2_conn_get_tls_alert) \
    F(ngtcp2_conn_handle_expiry) F(ngtcp2_conn_open_bidi_stream) F(ngtcp2_conn_open_uni_stream) \
    F(ngtcp2_conn_read_pkt_versioned) F(ngtcp2_conn_server_new_versioned) F(ngtcp2_conn_set_keep_alive_timeout) \
    F(ngtcp2_conn_set_tls_native_handle) F(ngtcp2_conn_update_pkt_tx_time) F(ngtcp2_conn_write_connection_close_versioned) \
    F(ngtcp2_conn_writev_stream_versioned) F(ngtcp2_err_infer_quic_transport_error_code) F(ngtcp2_pkt_decode_version_cid) \
    F(ngtcp2_pkt_write_stateless_reset) F(ngtcp2_pkt_write_version_negotiation) F(ngtcp2_settings_default_versioned) \
    F(ngtcp2_transport_params_default_versioned) F(ngtcp2_version) \
    F(ngtcp2_crypto_client_initial_cb) F(ngtcp2_crypto_decrypt_cb) F(ngtcp2_crypto_delete_crypto_aead_ctx_cb) \
    F(ngtcp2_crypto_delete_crypto_cipher_ctx_cb) F(ngtcp2_crypto_encrypt_cb) F(ngtcp2_crypto_generate_retry_token) \
    F(ngtcp2_crypto_generate_stateless_reset_token) F(ngtcp2_crypto_get_path_challenge_data_cb) \
    F(ngtcp2_crypto_gnutls_configure_client_session) F(ngtcp2_crypto_gnutls_configure_server_session) \
    F(ngtcp2_crypto_hp_mask_cb) F(ngtcp2_crypto_recv_client_initial_cb) F(ngtcp2_crypto_recv_crypto_data_cb) \
    F(ngtcp2_crypto_recv_retry_cb) F(ngtcp2_crypto_update_key_cb) F(ngtcp2_crypto_verify_retry_token) \
    F(ngtcp2_crypto_version_negotiation_cb) F(ngtcp2_crypto_write_retry)

struct quic_library {
#define QUIC_DECLARE(name) __typeof__(name) *name;
    QUIC_FUNCTIONS(QUIC_DECLARE)
#undef QUIC_DECLARE
    // The cipher suites of all sessions, parsed once.
    gnutls_priority_t priorities;
};

extern struct quic_library quic_lib;

// Fills a buffer with unpredictable bytes.
void quic_random(void *bytes, size_t length);

#endif
#endif
