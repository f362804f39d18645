// The structures and functions that the files of this module share.

#ifndef STARLING_CQUIC_INTERNAL_H
#define STARLING_CQUIC_INTERNAL_H

#include "Library.h"

#ifdef QUIC_IS_BUILT

#include <stdlib.h>
#include <string.h>

enum {
    // The length of this end's connection IDs.
    QUIC_ID_LENGTH = 12,
    // The largest UDP payload that path MTU discovery tries: an Ethernet frame with IPv6.
    QUIC_MAX_PACKET = 1452,
    // The UDP payload that every path must support (RFC 9000, section 14).
    QUIC_BASE_PACKET = 1200,
    // The kernel segments at most 64 KiB and 64 packets in one call.
    QUIC_MAX_BATCH = 44,
    // WebTransport writes to a control stream, the CONNECT stream and the page's stream.
    QUIC_MAX_QUEUES = 3,
    QUIC_HASH_LENGTH = 32,
};

struct quic_certificate {
    gnutls_certificate_credentials_t credentials;
    size_t references;
};

struct quic_socket {
    int descriptor;
    // Whether the kernel splits a batch into packets (generic segmentation offload).
    bool has_gso;
    uint8_t reset_key[32], retry_key[32];
    // The packets that a connection is about to send.
    uint8_t batch[QUIC_MAX_BATCH * QUIC_MAX_PACKET];
};

typedef struct quic_chunk {
    struct quic_chunk *next;
    size_t length, capacity;
    uint8_t bytes[];
} quic_chunk;

// The bytes of a stream that the peer hasn't acknowledged. libngtcp2 retransmits from them, so they never move.
typedef struct {
    bool is_used, wants_fin, has_sent_fin;
    int64_t stream;
    quic_chunk *first, *last;
    // The acknowledged bytes of `first`.
    size_t acknowledged;
    // The position after the last sent byte.
    quic_chunk *cursor;
    size_t cursor_offset;
    quic_backlog backlog;
    // Since when the oldest byte in flight has been the next to be acknowledged.
    uint64_t waiting_since;
} quic_queue;

struct quic_connection {
    quic_status status;
    quic_options options;
    quic_socket *socket;
    ngtcp2_conn *conn;
    ngtcp2_mem allocator;
    size_t heap;
    // NULL after the handshake.
    gnutls_session_t session;
    ngtcp2_crypto_conn_ref reference;
    size_t handshake_bytes;
    // The certificate hashes that a dialer accepts.
    uint8_t hashes[2 * QUIC_HASH_LENGTH];
    size_t hashes_length;
    bool is_browser, is_refused, has_wrong_certificate, was_reset;
    // Whether libngtcp2 has activated the connection ID that the peer chose in the handshake.
    bool has_first_id;
    // The arrival time of the latest packet.
    uint64_t received_at;
    uint64_t small_packets_until;
    quic_queue queues[QUIC_MAX_QUEUES];
};

// Socket.c

// Sends packets of `segment` bytes each; the last may be shorter. Errors count as packet loss.
void quic_socket_send(quic_socket *socket, const ngtcp2_path *path, const uint8_t *bytes, size_t length, size_t segment);
// The result points into `path`.
ngtcp2_path quic_path_view(const quic_path *path);

// Packets.c

quic_route quic_id_route(const uint8_t *id, size_t length);
quic_route quic_token_route(const uint8_t *token);
// `original` gets the destination connection ID of the client's very first packet.
quic_initial quic_read_initial(
    const quic_socket *socket, const quic_packet *packet, uint64_t now, ngtcp2_pkt_hd *header, ngtcp2_cid *original);
bool quic_reset_token(const quic_socket *socket, const ngtcp2_cid *id, uint8_t *token);

// Session.c

bool quic_session_start(quic_connection *connection, bool is_server);
// Checks the negotiated protocol, and exports the channel binding.
bool quic_session_complete(quic_connection *connection);
void quic_session_free(quic_connection *connection);

// Callbacks.c

ngtcp2_callbacks quic_callbacks(void);
ngtcp2_mem quic_allocator(quic_connection *connection);
// Returns NGTCP2_ERR_NOMEM if the connection has exceeded its heap limit, or 0.
int quic_check_heap(const quic_connection *connection);

// Streams.c

// Returns NULL if nothing was written to the stream.
quic_queue *quic_queue_find(quic_connection *connection, int64_t stream);
// Fills two vectors with the next unsent bytes, and returns how many it has used.
size_t quic_queue_peek(const quic_queue *queue, ngtcp2_vec *vectors);
void quic_queue_sent(quic_queue *queue, size_t length, uint64_t now);
void quic_queue_acknowledged(quic_queue *queue, size_t length, uint64_t now);
void quic_queue_free(quic_queue *queue);

// PacketSize.c

// Falls back to small packets if a stream has stalled.
void quic_detect_black_hole(quic_connection *connection, uint64_t now);
// The length of the largest packet that may be sent, including probes for a larger MTU.
size_t quic_packet_limit(const quic_connection *connection, uint64_t now);

// Sending.c

// Ends the connection after an error of libngtcp2, and notifies the peer where the protocol requires it.
void quic_connection_fail(quic_connection *connection, int error, uint64_t now);

static inline bool quic_has_ended(const quic_connection *connection) { return connection->status.phase > QUIC_PHASE_ESTABLISHED; }

#endif
#endif
