// The TLS handshake of a connection.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

static const gnutls_datum_t protocols[] = {{(unsigned char *)"devp2p", 6}, {(unsigned char *)"h3", 2}};

// From go-ethereum's draft (pull request 35535).
static const char exporter_label[] = "ENR key binding v1";

static quic_connection *connection_of(gnutls_session_t session) {
    return ((ngtcp2_crypto_conn_ref *)quic_lib.gnutls_session_get_ptr(session))->user_data;
}

static ngtcp2_conn *conn_of(ngtcp2_crypto_conn_ref *reference) { return ((quic_connection *)reference->user_data)->conn; }

// Returns false if the peer has named no protocol. GnuTLS itself rejects one that wasn't offered.
static bool read_protocol(quic_connection *connection) {
    gnutls_datum_t selected;
    if (quic_lib.gnutls_alpn_get_selected_protocol(connection->session, &selected) != 0) return false;
    connection->is_browser = selected.size == protocols[1].size && memcmp(selected.data, protocols[1].data, selected.size) == 0;
    return true;
}

static int client_hello_received(gnutls_session_t session, unsigned type, unsigned when, unsigned incoming, const gnutls_datum_t *message) {
    quic_connection *connection = connection_of(session);
    if (!read_protocol(connection)) return GNUTLS_E_NO_APPLICATION_PROTOCOL;
    connection->is_refused = !connection->options.admit(connection->options.owner, connection->is_browser);
    return connection->is_refused ? GNUTLS_E_USER_ERROR : 0;
}

// The hash from the signed node record replaces a certificate authority. GnuTLS still verifies the handshake's signature.
static int verify_server(gnutls_session_t session) {
    quic_connection *connection = connection_of(session);
    unsigned count = 0;
    const gnutls_datum_t *chain = quic_lib.gnutls_certificate_get_peers(session, &count);
    uint8_t hash[QUIC_HASH_LENGTH];
    if (chain && count > 0 && quic_lib.gnutls_hash_fast(GNUTLS_DIG_SHA256, chain->data, chain->size, hash) == 0) {
        for (size_t offset = 0; offset < connection->hashes_length; offset += sizeof hash) {
            if (memcmp(hash, connection->hashes + offset, sizeof hash) == 0) return 0;
        }
    }
    connection->has_wrong_certificate = true;
    return GNUTLS_E_CERTIFICATE_ERROR;
}

// A dialer presents its certificate if it is asked to, as go-ethereum does. A listener doesn't ask: the proof in the
// stream authenticates the dialer.
bool quic_session_start(quic_connection *connection, bool is_server) {
    gnutls_session_t session;
    unsigned flags = GNUTLS_NO_TICKETS | (is_server ? GNUTLS_SERVER : GNUTLS_CLIENT | GNUTLS_KEY_SHARE_TOP);
    if (quic_lib.gnutls_init(&session, flags) != 0) return false;
    connection->session = session;
    connection->options.certificate->references++;
    connection->reference = (ngtcp2_crypto_conn_ref){conn_of, connection};
    quic_lib.gnutls_session_set_ptr(session, &connection->reference);
    quic_lib.ngtcp2_conn_set_tls_native_handle(connection->conn, session);
    if (is_server) {
        if (quic_lib.ngtcp2_crypto_gnutls_configure_server_session(session) != 0) return false;
        quic_lib.gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_CLIENT_HELLO, GNUTLS_HOOK_POST, client_hello_received);
    } else {
        if (quic_lib.ngtcp2_crypto_gnutls_configure_client_session(session) != 0) return false;
        quic_lib.gnutls_session_set_verify_function(session, verify_server);
    }
    unsigned protocol_count = is_server && connection->options.accepts_browsers ? 2 : 1;
    return quic_lib.gnutls_priority_set(session, quic_lib.priorities) == 0
        && quic_lib.gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, connection->options.certificate->credentials) == 0
        && quic_lib.gnutls_alpn_set_protocols(session, protocols, protocol_count, GNUTLS_ALPN_MANDATORY) == 0;
}

bool quic_session_complete(quic_connection *connection) {
    return read_protocol(connection)
        && quic_lib.gnutls_prf_rfc5705(
               connection->session, sizeof exporter_label - 1, exporter_label, 0, NULL, sizeof connection->status.binding,
               (char *)connection->status.binding) == 0;
}

void quic_session_free(quic_connection *connection) {
    if (!connection->session) return;
    quic_lib.gnutls_deinit(connection->session);
    connection->session = NULL;
    quic_certificate_release(connection->options.certificate);
}

#endif
