// QUIC version 1 through libngtcp2 and GnuTLS, which are loaded at run time so that the program runs without them.
//
// Call nothing else unless `quic_load` has succeeded. A socket, its connections and their certificates belong to one thread.
// Times are nanoseconds of the monotonic clock.

#ifndef STARLING_CQUIC_H
#define STARLING_CQUIC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define QUIC_ENUM enum __attribute__((enum_extensibility(closed)))

// The bytes that a peer may send on a stream before `quic_stream_allow` is called.
#define QUIC_INITIAL_WINDOW 65536

// Loads the libraries. Returns NULL, or the cause of the failure and its remedy. Call it once.
const char *_Nullable quic_load(void);

// MARK: Certificates

typedef struct quic_certificate quic_certificate;

// Creates a self-signed P-256 certificate for a period in Unix seconds. `hash` gets the SHA-256 of its DER encoding.
// `scalar` is the private key (32 bytes), and `point` its public key (x and y, 64 bytes).
quic_certificate *_Nullable quic_certificate_new(
    const uint8_t *_Nonnull scalar, const uint8_t *_Nonnull point, int64_t not_before, int64_t not_after, void *_Nonnull hash);
// Handshakes that use the certificate keep it until they end.
void quic_certificate_release(quic_certificate *_Nonnull certificate);

// MARK: Sockets

typedef struct quic_socket quic_socket;

// A `sockaddr_in` or `sockaddr_in6`.
typedef struct {
    uint32_t words[7];
    uint32_t length;
} quic_address;

// If `local` is unspecified, the kernel chooses the source address.
typedef struct {
    quic_address local, remote;
} quic_path;

// Binds a UDP socket. `reset_key` has 32 bytes. `reader` gets a second descriptor, which the caller reads and closes.
// Returns NULL and sets `error` to an errno value if it fails.
quic_socket *_Nullable quic_socket_open(
    quic_address address, const void *_Nonnull reset_key, int *_Nonnull reader, int *_Nonnull error);
// Its connections must have been freed.
void quic_socket_close(quic_socket *_Nonnull socket);

// MARK: Packets without a connection

typedef struct {
    const void *_Nonnull bytes;
    size_t length;
    quic_path path;
} quic_packet;

// A connection ID or a stateless reset token, as the key of a routing table.
typedef struct {
    uint64_t first, second, third;
} quic_route;

typedef QUIC_ENUM { QUIC_HEADER_INVALID, QUIC_HEADER_SHORT, QUIC_HEADER_LONG, QUIC_HEADER_OTHER_VERSION } quic_header;
typedef QUIC_ENUM { QUIC_INITIAL_INVALID, QUIC_INITIAL_UNVALIDATED, QUIC_INITIAL_VALIDATED } quic_initial;

// `route` gets the destination connection ID of a short or long header.
quic_header quic_packet_header(const quic_packet *_Nonnull packet, quic_route *_Nonnull route);
// The token that a packet with a short header has if it is a stateless reset.
quic_route quic_packet_reset_route(const quic_packet *_Nonnull packet);
// Whether a packet can start a connection, and whether its Retry token proves its source address.
quic_initial quic_packet_initial(const quic_socket *_Nonnull socket, const quic_packet *_Nonnull packet, uint64_t now);

// Each response is shorter than the packet that caused it, so none amplifies a flood.
void quic_send_retry(quic_socket *_Nonnull socket, const quic_packet *_Nonnull packet, uint64_t now);
void quic_send_reset(quic_socket *_Nonnull socket, const quic_packet *_Nonnull packet);
void quic_send_versions(quic_socket *_Nonnull socket, const quic_packet *_Nonnull packet);

// MARK: Connections

typedef struct quic_connection quic_connection;

// The callbacks must not call functions of the connection. If one returns false, the connection ends.
typedef struct {
    void *_Nonnull owner;
    // Adds or removes a key under which the connection's packets arrive.
    bool (*_Nonnull route)(void *_Nonnull owner, quic_route route, bool is_added);
    // A client has named its protocol: h3 or devp2p. Called before the handshake's signature is computed.
    bool (*_Nonnull admit)(void *_Nonnull owner, bool is_browser);
    // The next bytes of a stream, in order.
    bool (*_Nonnull receive)(void *_Nonnull owner, int64_t stream, const void *_Nullable bytes, size_t length, bool is_last);
    quic_certificate *_Nonnull certificate;
    uint64_t idle_timeout, keep_alive;
    // The connection ends when libngtcp2 has allocated more bytes for it.
    size_t heap_limit;
    bool accepts_browsers;
} quic_options;

typedef QUIC_ENUM {
    QUIC_PHASE_HANDSHAKE,
    QUIC_PHASE_ESTABLISHED,
    // The other phases are final.
    QUIC_PHASE_CLOSED,
    QUIC_PHASE_CLOSED_BY_PEER,
    QUIC_PHASE_RESET,
    QUIC_PHASE_TIMED_OUT,
    QUIC_PHASE_WRONG_CERTIFICATE,
    QUIC_PHASE_NEEDS_RETRY,
    QUIC_PHASE_FAILED,
} quic_phase;

typedef struct {
    quic_phase phase;
    // How often the peer has proved its current address. A migration can take several validations.
    uint32_t validations;
    // The keying material exported from TLS, once the connection is established.
    uint8_t binding[32];
} quic_status;

// `hashes` has one or two SHA-256 hashes, of which the server's certificate must have one.
quic_connection *_Nullable quic_connection_dial(
    quic_socket *_Nonnull socket, const quic_options *_Nonnull options, quic_path path, const void *_Nonnull hashes,
    size_t hashes_length, uint64_t now);
// The packet must then be passed to `quic_connection_receive`.
quic_connection *_Nullable quic_connection_accept(
    quic_socket *_Nonnull socket, const quic_options *_Nonnull options, const quic_packet *_Nonnull packet, uint64_t now);
void quic_connection_free(quic_connection *_Nonnull connection);

const quic_status *_Nonnull quic_connection_status(const quic_connection *_Nonnull connection);
quic_address quic_connection_remote(const quic_connection *_Nonnull connection);
void quic_connection_limit_heap(quic_connection *_Nonnull connection, size_t limit);

void quic_connection_receive(quic_connection *_Nonnull connection, const quic_packet *_Nonnull packet, uint64_t now);
// Handles expired timers, and sends what congestion control allows. Returns the time at which to call it again.
uint64_t quic_connection_send(quic_connection *_Nonnull connection, uint64_t now);
// Sends CONNECTION_CLOSE, unless the connection has ended.
void quic_connection_close(quic_connection *_Nonnull connection, bool is_refusal, uint64_t now);

// MARK: Streams

typedef struct {
    size_t unsent;
    // Includes the unsent bytes.
    size_t unacknowledged;
} quic_backlog;

// Returns the stream's ID, or -1 if the peer allows no such stream.
int64_t quic_stream_open(quic_connection *_Nonnull connection, bool is_bidirectional);
// Copies bytes to the stream's send queue. A connection can write to three streams.
bool quic_stream_write(quic_connection *_Nonnull connection, int64_t stream, const void *_Nullable bytes, size_t length);
// Ends the stream after the queued bytes.
void quic_stream_finish(quic_connection *_Nonnull connection, int64_t stream);
quic_backlog quic_stream_backlog(quic_connection *_Nonnull connection, int64_t stream);
// Extends the flow control windows of the stream and the connection.
void quic_stream_allow(quic_connection *_Nonnull connection, int64_t stream, size_t length);

#endif
