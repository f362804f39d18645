// The creation of connections, and their input.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

// HTTP/3's control and QPACK streams are ignored, and their windows are never extended.
enum { ONE_WAY_STREAMS = 3, ONE_WAY_WINDOW = 4096 };

static quic_connection *allocate(quic_socket *socket, const quic_options *options) {
    quic_connection *connection = calloc(1, sizeof *connection);
    if (!connection) return NULL;
    connection->socket = socket;
    connection->options = *options;
    connection->allocator = quic_allocator(connection);
    return connection;
}

static ngtcp2_cid random_id(void) {
    ngtcp2_cid id = {.datalen = QUIC_ID_LENGTH};
    quic_random(id.data, id.datalen);
    return id;
}

static ngtcp2_settings common_settings(uint64_t now) {
    ngtcp2_settings settings;
    quic_lib.ngtcp2_settings_default(&settings);
    settings.initial_ts = now;
    settings.max_tx_udp_payload_size = QUIC_MAX_PACKET;
    // The owner has one deadline for the handshake and the opening of the stream.
    settings.handshake_timeout = UINT64_MAX;
    return settings;
}

static ngtcp2_transport_params common_parameters(const quic_options *options) {
    ngtcp2_transport_params parameters;
    quic_lib.ngtcp2_transport_params_default(&parameters);
    parameters.initial_max_stream_data_bidi_local = QUIC_INITIAL_WINDOW;
    parameters.initial_max_stream_data_bidi_remote = QUIC_INITIAL_WINDOW;
    parameters.initial_max_data = 2 * QUIC_INITIAL_WINDOW;
    // The shorter of the two ends' timeouts applies, so a peer can't extend it.
    parameters.max_idle_timeout = options->idle_timeout;
    // Spare IDs for several migrations in a row.
    parameters.active_connection_id_limit = 4;
    return parameters;
}

static bool add_route(quic_connection *connection, const ngtcp2_cid *id) {
    return connection->options.route(connection->options.owner, quic_id_route(id->data, id->datalen), true);
}

quic_connection *quic_connection_dial(
    quic_socket *socket, const quic_options *options, quic_path path, const void *hashes, size_t hashes_length, uint64_t now) {
    if (hashes_length != QUIC_HASH_LENGTH && hashes_length != 2 * QUIC_HASH_LENGTH) return NULL;
    quic_connection *connection = allocate(socket, options);
    if (!connection) return NULL;
    memcpy(connection->hashes, hashes, hashes_length);
    connection->hashes_length = hashes_length;
    ngtcp2_cid own = random_id(), peer = random_id();
    ngtcp2_path view = quic_path_view(&path);
    ngtcp2_callbacks callbacks = quic_callbacks();
    ngtcp2_settings settings = common_settings(now);
    ngtcp2_transport_params parameters = common_parameters(options);
    ngtcp2_conn *conn;
    if (quic_lib.ngtcp2_conn_client_new(
            &conn, &peer, &own, &view, NGTCP2_PROTO_VER_V1, &callbacks, &settings, &parameters, &connection->allocator,
            connection) == 0) {
        connection->conn = conn;
        if (quic_session_start(connection, false) && add_route(connection, &own)) return connection;
    }
    quic_connection_free(connection);
    return NULL;
}

// The protocol isn't known yet, so the parameters must suit all that the listener offers.
static ngtcp2_transport_params server_parameters(const quic_options *options) {
    ngtcp2_transport_params parameters = common_parameters(options);
    parameters.initial_max_streams_bidi = options->accepts_browsers ? 2 : 1;
    parameters.stateless_reset_token_present = 1;
    parameters.original_dcid_present = 1;
    if (options->accepts_browsers) {
        parameters.initial_max_streams_uni = ONE_WAY_STREAMS;
        parameters.initial_max_stream_data_uni = ONE_WAY_WINDOW;
        // Browsers require datagram support. Datagrams are dropped.
        parameters.max_datagram_frame_size = QUIC_MAX_PACKET;
    }
    return parameters;
}

quic_connection *quic_connection_accept(quic_socket *socket, const quic_options *options, const quic_packet *packet, uint64_t now) {
    ngtcp2_pkt_hd header;
    ngtcp2_cid own = random_id();
    ngtcp2_settings settings = common_settings(now);
    ngtcp2_transport_params parameters = server_parameters(options);
    quic_initial initial = quic_read_initial(socket, packet, now, &header, &parameters.original_dcid);
    if (initial == QUIC_INITIAL_INVALID || !quic_reset_token(socket, &own, parameters.stateless_reset_token)) return NULL;
    if (initial == QUIC_INITIAL_VALIDATED) {
        parameters.retry_scid = header.dcid;
        parameters.retry_scid_present = 1;
        settings.token = header.token;
        settings.tokenlen = header.tokenlen;
        settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
    }
    quic_connection *connection = allocate(socket, options);
    if (!connection) return NULL;
    ngtcp2_path view = quic_path_view(&packet->path);
    ngtcp2_callbacks callbacks = quic_callbacks();
    ngtcp2_conn *conn;
    if (quic_lib.ngtcp2_conn_server_new(
            &conn, &header.scid, &own, &view, header.version, &callbacks, &settings, &parameters, &connection->allocator,
            connection) == 0) {
        connection->conn = conn;
        // The client uses the ID that it has chosen until it receives a response.
        if (quic_session_start(connection, true) && add_route(connection, &own) && add_route(connection, &header.dcid)) {
            return connection;
        }
    }
    quic_connection_free(connection);
    return NULL;
}

void quic_connection_free(quic_connection *connection) {
    if (connection->conn) quic_lib.ngtcp2_conn_del(connection->conn);
    quic_session_free(connection);
    for (size_t index = 0; index < QUIC_MAX_QUEUES; index++) quic_queue_free(&connection->queues[index]);
    free(connection);
}

const quic_status *quic_connection_status(const quic_connection *connection) { return &connection->status; }

quic_address quic_connection_remote(const quic_connection *connection) {
    const ngtcp2_addr *remote = &quic_lib.ngtcp2_conn_get_path(connection->conn)->remote;
    quic_address address = {.length = remote->addrlen};
    memcpy(address.words, remote->addr, remote->addrlen);
    return address;
}

void quic_connection_limit_heap(quic_connection *connection, size_t limit) { connection->options.heap_limit = limit; }

void quic_connection_receive(quic_connection *connection, const quic_packet *packet, uint64_t now) {
    if (quic_has_ended(connection)) return;
    connection->received_at = now;
    ngtcp2_path path = quic_path_view(&packet->path);
    int error = quic_lib.ngtcp2_conn_read_pkt(connection->conn, &path, NULL, packet->bytes, packet->length, now);
    if (error == 0) error = quic_check_heap(connection);
    if (error != 0) {
        quic_connection_fail(connection, error, now);
    } else if (connection->session && connection->status.phase == QUIC_PHASE_ESTABLISHED) {
        // Key updates don't need the TLS session, which is a large part of an idle connection's memory.
        quic_lib.ngtcp2_conn_set_tls_native_handle(connection->conn, NULL);
        quic_session_free(connection);
    }
}

#endif
