// The output of connections: batches of packets, and CONNECTION_CLOSE.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

// After this many batches, other work on the event loop gets its turn.
enum { MAX_BATCHES = 4 };

// RFC 9114, section 8.1.
enum { H3_NO_ERROR = 0x100 };

// While nothing waits to be sent, timers may fire this much later. That saves the wake-up for pacing after each message,
// and lets acknowledgements travel with responses. It is well below the announced max_ack_delay of 25 ms.
#define TIMER_SLACK (5 * NGTCP2_MILLISECONDS)

static ngtcp2_path empty_path(quic_path *storage) {
    *storage = (quic_path){0};
    return quic_path_view(storage);
}

// MARK: Closing

static void send_close(quic_connection *connection, ngtcp2_ccerr reason, uint64_t now) {
    quic_path storage;
    ngtcp2_path path = empty_path(&storage);
    uint8_t packet[QUIC_MAX_PACKET];
    ngtcp2_ssize length = quic_lib.ngtcp2_conn_write_connection_close(connection->conn, &path, NULL, packet, sizeof packet, &reason, now);
    if (length > 0) quic_socket_send(connection->socket, &path, packet, (size_t)length, (size_t)length);
}

static ngtcp2_ccerr transport_error(uint64_t code) { return (ngtcp2_ccerr){.type = NGTCP2_CCERR_TYPE_TRANSPORT, .error_code = code}; }

// There is no closing period: if the packet is lost, the peer's next packet gets a stateless reset.
void quic_connection_close(quic_connection *connection, bool is_refusal, uint64_t now) {
    if (quic_has_ended(connection)) return;
    ngtcp2_ccerr reason = transport_error(is_refusal ? NGTCP2_CONNECTION_REFUSED : NGTCP2_NO_ERROR);
    if (!is_refusal && connection->status.phase == QUIC_PHASE_ESTABLISHED) {
        reason = (ngtcp2_ccerr){.type = NGTCP2_CCERR_TYPE_APPLICATION, .error_code = connection->is_browser ? H3_NO_ERROR : 0};
    }
    send_close(connection, reason, now);
    connection->status.phase = QUIC_PHASE_CLOSED;
}

void quic_connection_fail(quic_connection *connection, int error, uint64_t now) {
    quic_phase *phase = &connection->status.phase;
    switch (error) {
    case NGTCP2_ERR_DRAINING: *phase = connection->was_reset ? QUIC_PHASE_RESET : QUIC_PHASE_CLOSED_BY_PEER; return;
    case NGTCP2_ERR_IDLE_CLOSE: *phase = QUIC_PHASE_TIMED_OUT; return;
    case NGTCP2_ERR_RETRY: *phase = QUIC_PHASE_NEEDS_RETRY; return;
    case NGTCP2_ERR_DROP_CONN:
    case NGTCP2_ERR_RECV_VERSION_NEGOTIATION: *phase = QUIC_PHASE_FAILED; return;
    }
    uint64_t code = quic_lib.ngtcp2_err_infer_quic_transport_error_code(error);
    if (error == NGTCP2_ERR_CRYPTO) code = NGTCP2_CRYPTO_ERROR | quic_lib.ngtcp2_conn_get_tls_alert(connection->conn);
    send_close(connection, transport_error(connection->is_refused ? NGTCP2_CONNECTION_REFUSED : code), now);
    *phase = connection->has_wrong_certificate ? QUIC_PHASE_WRONG_CERTIFICATE : QUIC_PHASE_FAILED;
}

// MARK: Packets

static bool has_output(const quic_queue *queue) { return queue->backlog.unsent > 0 || queue->wants_fin != queue->has_sent_fin; }

// Writes one packet, with bytes of the first stream that can send. Returns its length, 0 or an error.
static ngtcp2_ssize write_packet(quic_connection *connection, ngtcp2_path *path, uint8_t *packet, size_t limit, uint64_t now) {
    for (quic_queue *queue = connection->queues; queue < connection->queues + QUIC_MAX_QUEUES; queue++) {
        if (!has_output(queue)) continue;
        ngtcp2_vec vectors[2] = {0};
        size_t count = quic_queue_peek(queue, vectors);
        bool is_last = queue->wants_fin && vectors[0].len + vectors[1].len == queue->backlog.unsent;
        ngtcp2_ssize taken = -1;
        ngtcp2_ssize length = quic_lib.ngtcp2_conn_writev_stream(
            connection->conn, path, NULL, packet, limit, &taken, is_last ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0,
            queue->stream, vectors, count, now);
        if (length == NGTCP2_ERR_STREAM_DATA_BLOCKED) continue;
        if (length == NGTCP2_ERR_STREAM_SHUT_WR || length == NGTCP2_ERR_STREAM_NOT_FOUND) {
            // The peer has sent STOP_SENDING. That is an error only if bytes remain that it will never get.
            if (queue->backlog.unsent > 0) return length;
            queue->has_sent_fin = true;
            continue;
        }
        if (length >= 0 && taken >= 0) {
            quic_queue_sent(queue, (size_t)taken, now);
            queue->has_sent_fin = is_last && queue->backlog.unsent == 0;
        }
        return length;
    }
    return quic_lib.ngtcp2_conn_writev_stream(connection->conn, path, NULL, packet, limit, NULL, 0, -1, NULL, 0, now);
}

// Consecutive packets for one system call. They have the same path and length, except that the last may be shorter.
typedef struct {
    quic_path path;
    uint8_t *start;
    size_t length, segment;
} packet_run;

static void send_run(quic_socket *socket, packet_run *run) {
    ngtcp2_path path = quic_path_view(&run->path);
    if (run->length > 0) quic_socket_send(socket, &path, run->start, run->length, run->segment);
    run->start += run->length;
    run->length = 0;
}

// Returns 1 if the batch was full, 0 if nothing more can be sent now, or an error.
static int send_batch(quic_connection *connection, uint64_t now) {
    size_t usual = quic_lib.ngtcp2_conn_get_path_max_tx_udp_payload_size(connection->conn);
    size_t limit = quic_packet_limit(connection, now);
    if (usual > limit) usual = limit;
    size_t count = quic_lib.ngtcp2_conn_get_send_quantum(connection->conn) / usual;
    count = count < 1 ? 1 : count > QUIC_MAX_BATCH ? QUIC_MAX_BATCH : count;
    packet_run run = {.start = connection->socket->batch};
    ngtcp2_ssize length = 0;
    for (; count > 0; count--) {
        quic_path storage;
        ngtcp2_path path = empty_path(&storage);
        length = write_packet(connection, &path, run.start + run.length, limit, now);
        if (length <= 0) break;
        storage.local.length = path.local.addrlen;
        storage.remote.length = path.remote.addrlen;
        if ((size_t)length > run.segment || memcmp(&storage, &run.path, sizeof storage) != 0) send_run(connection->socket, &run);
        if (run.length == 0) run.path = storage, run.segment = (size_t)length;
        run.length += (size_t)length;
        // A probe for a larger MTU goes alone, because the kernel may reject it.
        if ((size_t)length < run.segment || (size_t)length > usual) send_run(connection->socket, &run);
    }
    send_run(connection->socket, &run);
    int error = length < 0 ? (int)length : quic_check_heap(connection);
    return error != 0 ? error : length > 0;
}

uint64_t quic_connection_send(quic_connection *connection, uint64_t now) {
    if (quic_has_ended(connection)) return UINT64_MAX;
    quic_detect_black_hole(connection, now);
    ngtcp2_conn *conn = connection->conn;
    bool is_established = connection->status.phase == QUIC_PHASE_ESTABLISHED;
    int outcome = quic_lib.ngtcp2_conn_get_expiry(conn) <= now ? quic_lib.ngtcp2_conn_handle_expiry(conn, now) : 0;
    for (int batch = 0; outcome >= 0 && batch < MAX_BATCHES; batch++) {
        outcome = send_batch(connection, now);
        // Pacing by the initial guess of the round-trip time would delay each flight of the handshake by about 30 ms.
        if (outcome >= 0 && is_established) quic_lib.ngtcp2_conn_update_pkt_tx_time(conn, now);
        if (outcome == 0) break;
    }
    if (outcome < 0) {
        quic_connection_fail(connection, outcome, now);
        return UINT64_MAX;
    }
    if (outcome > 0) return now;
    uint64_t expiry = quic_lib.ngtcp2_conn_get_expiry(conn);
    for (size_t index = 0; index < QUIC_MAX_QUEUES; index++) {
        if (has_output(&connection->queues[index]) && expiry > now) return expiry;
    }
    // This also keeps a timer that libngtcp2 can't serve yet from spinning the event loop.
    return expiry < now + TIMER_SLACK ? now + TIMER_SLACK : expiry;
}

#endif
