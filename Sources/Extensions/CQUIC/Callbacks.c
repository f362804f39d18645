// The functions that libngtcp2 calls.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <malloc.h>

// A ClientHello with post-quantum key shares has about 2 KiB. GnuTLS allocates outside the connection's heap limit.
enum { MAX_HANDSHAKE_BYTES = 16384 };

static int result(bool is_success) { return is_success ? 0 : NGTCP2_ERR_CALLBACK_FAILURE; }

// MARK: Handshake

static int crypto_received(
    ngtcp2_conn *conn, ngtcp2_encryption_level level, uint64_t offset, const uint8_t *bytes, size_t length, void *user) {
    quic_connection *connection = user;
    // Only session tickets may follow the handshake, and they aren't used.
    if (connection->status.phase != QUIC_PHASE_HANDSHAKE) return 0;
    connection->handshake_bytes += length;
    if (connection->handshake_bytes > MAX_HANDSHAKE_BYTES) return NGTCP2_ERR_CRYPTO_BUFFER_EXCEEDED;
    return quic_lib.ngtcp2_crypto_recv_crypto_data_cb(conn, level, offset, bytes, length, user);
}

static int handshake_completed(ngtcp2_conn *conn, void *user) {
    quic_connection *connection = user;
    if (!quic_session_complete(connection)) return NGTCP2_ERR_CALLBACK_FAILURE;
    connection->status.phase = QUIC_PHASE_ESTABLISHED;
    quic_lib.ngtcp2_conn_set_keep_alive_timeout(conn, connection->options.keep_alive);
    return 0;
}

static void fill_random(uint8_t *bytes, size_t length, const ngtcp2_rand_ctx *context) { quic_random(bytes, length); }

// MARK: Streams

static int stream_received(
    ngtcp2_conn *conn, uint32_t flags, int64_t stream, uint64_t offset, const uint8_t *bytes, size_t length, void *user, void *unused) {
    quic_options *options = &((quic_connection *)user)->options;
    return result(options->receive(options->owner, stream, bytes, length, flags & NGTCP2_STREAM_DATA_FLAG_FIN));
}

static int stream_acknowledged(ngtcp2_conn *conn, int64_t stream, uint64_t offset, uint64_t length, void *user, void *unused) {
    quic_connection *connection = user;
    quic_queue *queue = quic_queue_find(connection, stream);
    if (queue) quic_queue_acknowledged(queue, length, connection->received_at);
    return 0;
}

// The owner sees a reset as the end of the stream.
static int stream_reset(ngtcp2_conn *conn, int64_t stream, uint64_t size, uint64_t code, void *user, void *unused) {
    quic_options *options = &((quic_connection *)user)->options;
    return result(options->receive(options->owner, stream, NULL, 0, true));
}

// MARK: Routing

static int id_needed(ngtcp2_conn *conn, ngtcp2_cid *id, uint8_t *token, size_t length, void *user) {
    quic_connection *connection = user;
    id->datalen = length;
    quic_random(id->data, length);
    return result(
        quic_reset_token(connection->socket, id, token)
        && connection->options.route(connection->options.owner, quic_id_route(id->data, length), true));
}

static int id_retired(ngtcp2_conn *conn, const ngtcp2_cid *id, void *user) {
    quic_options *options = &((quic_connection *)user)->options;
    return result(options->route(options->owner, quic_id_route(id->data, id->datalen), false));
}

// A stateless reset has no connection ID, so it is routed by its token.
static int peer_id_changed(
    ngtcp2_conn *conn, ngtcp2_connection_id_status_type status, uint64_t number, const ngtcp2_cid *id, const uint8_t *token, void *user) {
    quic_connection *connection = user;
    quic_options *options = &connection->options;
    bool is_added = status == NGTCP2_CONNECTION_ID_STATUS_TYPE_ACTIVATE;
    if (is_added && number == 0) connection->has_first_id = true;
    // Before version 1.22, libngtcp2 asserts that a listener doesn't retire its first ID during the handshake.
    if (!connection->has_first_id) return NGTCP2_ERR_CALLBACK_FAILURE;
    return result(!token || options->route(options->owner, quic_token_route(token), is_added));
}

static int reset_received(ngtcp2_conn *conn, const ngtcp2_pkt_stateless_reset *reset, void *user) {
    ((quic_connection *)user)->was_reset = true;
    return 0;
}

static int path_validated(
    ngtcp2_conn *conn, uint32_t flags, const ngtcp2_path *path, const ngtcp2_path *former,
    ngtcp2_path_validation_result outcome, void *user) {
    // After a migration the former path is probed too.
    const ngtcp2_addr *current = &quic_lib.ngtcp2_conn_get_path(conn)->remote;
    bool is_current = path->remote.addrlen == current->addrlen && memcmp(path->remote.addr, current->addr, current->addrlen) == 0;
    if (outcome == NGTCP2_PATH_VALIDATION_RESULT_SUCCESS && is_current) ((quic_connection *)user)->status.validations++;
    return 0;
}

ngtcp2_callbacks quic_callbacks(void) {
    return (ngtcp2_callbacks){
        .client_initial = quic_lib.ngtcp2_crypto_client_initial_cb,
        .recv_client_initial = quic_lib.ngtcp2_crypto_recv_client_initial_cb,
        .recv_retry = quic_lib.ngtcp2_crypto_recv_retry_cb,
        .encrypt = quic_lib.ngtcp2_crypto_encrypt_cb,
        .decrypt = quic_lib.ngtcp2_crypto_decrypt_cb,
        .hp_mask = quic_lib.ngtcp2_crypto_hp_mask_cb,
        .update_key = quic_lib.ngtcp2_crypto_update_key_cb,
        .delete_crypto_aead_ctx = quic_lib.ngtcp2_crypto_delete_crypto_aead_ctx_cb,
        .delete_crypto_cipher_ctx = quic_lib.ngtcp2_crypto_delete_crypto_cipher_ctx_cb,
        .get_path_challenge_data = quic_lib.ngtcp2_crypto_get_path_challenge_data_cb,
        .version_negotiation = quic_lib.ngtcp2_crypto_version_negotiation_cb,
        .recv_crypto_data = crypto_received,
        .handshake_completed = handshake_completed,
        .rand = fill_random,
        .recv_stream_data = stream_received,
        .acked_stream_data_offset = stream_acknowledged,
        .stream_reset = stream_reset,
        .get_new_connection_id = id_needed,
        .remove_connection_id = id_retired,
        .dcid_status = peer_id_changed,
        .recv_stateless_reset = reset_received,
        .path_validation = path_validated,
    };
}

// MARK: Memory

// Flow control bounds the bytes of streams, but not the library's records of gaps, frames and packets. This limit does.
// It is checked between calls: refusing an allocation would let peers reach the library's least tested error paths.
int quic_check_heap(const quic_connection *connection) { return connection->heap > connection->options.heap_limit ? NGTCP2_ERR_NOMEM : 0; }

static void *counted_realloc(void *former, size_t size, void *user) {
    quic_connection *connection = user;
    size_t others = connection->heap - malloc_usable_size(former);
    void *memory = realloc(former, size > 0 ? size : 1);
    if (memory) connection->heap = others + malloc_usable_size(memory);
    return memory;
}

static void *counted_malloc(size_t size, void *user) { return counted_realloc(NULL, size, user); }

static void *counted_calloc(size_t count, size_t size, void *user) {
    size_t total;
    void *memory = __builtin_mul_overflow(count, size, &total) ? NULL : counted_malloc(total, user);
    return memory ? memset(memory, 0, total) : NULL;
}

static void counted_free(void *memory, void *user) {
    ((quic_connection *)user)->heap -= malloc_usable_size(memory);
    free(memory);
}

ngtcp2_mem quic_allocator(quic_connection *connection) {
    return (ngtcp2_mem){connection, counted_malloc, counted_free, counted_calloc, counted_realloc};
}

#endif
