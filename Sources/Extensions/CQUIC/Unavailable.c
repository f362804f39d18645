// The build with missing or outdated headers. `quic_load` fails, so the other functions exist only for the linker.

#include "Library.h"

#ifndef QUIC_IS_BUILT

#include <stdlib.h>

const char *quic_load(void) {
    return "this binary was built without libngtcp2 1.11 or newer. Run ./Tools/setup --quic, which installs libngtcp2-dev and "
           "libngtcp2-crypto-gnutls-dev (on Debian 12, from bookworm-backports), and build again.";
}

quic_certificate *quic_certificate_new(
    const uint8_t *scalar, const uint8_t *point, int64_t not_before, int64_t not_after, void *hash) { abort(); }
void quic_certificate_release(quic_certificate *certificate) { abort(); }
quic_socket *quic_socket_open(quic_address address, const void *reset_key, int *reader, int *error) { abort(); }
void quic_socket_close(quic_socket *socket) { abort(); }
quic_header quic_packet_header(const quic_packet *packet, quic_route *route) { abort(); }
quic_route quic_packet_reset_route(const quic_packet *packet) { abort(); }
quic_initial quic_packet_initial(const quic_socket *socket, const quic_packet *packet, uint64_t now) { abort(); }
void quic_send_retry(quic_socket *socket, const quic_packet *packet, uint64_t now) { abort(); }
void quic_send_reset(quic_socket *socket, const quic_packet *packet) { abort(); }
void quic_send_versions(quic_socket *socket, const quic_packet *packet) { abort(); }
quic_connection *quic_connection_dial(
    quic_socket *socket, const quic_options *options, quic_path path, const void *hashes, size_t length, uint64_t now) { abort(); }
quic_connection *quic_connection_accept(
    quic_socket *socket, const quic_options *options, const quic_packet *packet, uint64_t now) { abort(); }
void quic_connection_free(quic_connection *connection) { abort(); }
const quic_status *quic_connection_status(const quic_connection *connection) { abort(); }
quic_address quic_connection_remote(const quic_connection *connection) { abort(); }
void quic_connection_limit_heap(quic_connection *connection, size_t limit) { abort(); }
void quic_connection_receive(quic_connection *connection, const quic_packet *packet, uint64_t now) { abort(); }
uint64_t quic_connection_send(quic_connection *connection, uint64_t now) { abort(); }
void quic_connection_close(quic_connection *connection, bool is_refusal, uint64_t now) { abort(); }
int64_t quic_stream_open(quic_connection *connection, bool is_bidirectional) { abort(); }
bool quic_stream_write(quic_connection *connection, int64_t stream, const void *bytes, size_t length) { abort(); }
void quic_stream_finish(quic_connection *connection, int64_t stream) { abort(); }
quic_backlog quic_stream_backlog(quic_connection *connection, int64_t stream) { abort(); }
void quic_stream_allow(quic_connection *connection, int64_t stream, size_t length) { abort(); }

#endif
