// Packets that are routed or answered without the state of a connection.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

// Long enough for a round trip on the slowest supported link.
#define RETRY_LIFETIME (15 * NGTCP2_SECONDS)

enum {
    // RFC 9000, section 10.3: no valid packet with a short header is shorter.
    MIN_SHORT_PACKET = 21,
    // A reset of this length looks like a packet for any length of connection ID.
    MAX_RESET = 42,
    // Takes the place of a connection ID's length in the route of a token.
    TOKEN_TAG = 0xff,
};

static quic_route make_route(uint8_t tag, const uint8_t *bytes, size_t length) {
    uint8_t key[sizeof(quic_route)] = {tag};
    memcpy(key + 1, bytes, length);
    quic_route route;
    memcpy(&route, key, sizeof route);
    return route;
}

quic_route quic_id_route(const uint8_t *id, size_t length) { return make_route((uint8_t)length, id, length); }

quic_route quic_token_route(const uint8_t *token) { return make_route(TOKEN_TAG, token, NGTCP2_STATELESS_RESET_TOKENLEN); }

quic_route quic_packet_reset_route(const quic_packet *packet) {
    return quic_token_route((const uint8_t *)packet->bytes + packet->length - NGTCP2_STATELESS_RESET_TOKENLEN);
}

static bool read_ids(const quic_packet *packet, ngtcp2_version_cid *ids) {
    if (packet->length < MIN_SHORT_PACKET) return false;
    int error = quic_lib.ngtcp2_pkt_decode_version_cid(ids, packet->bytes, packet->length, QUIC_ID_LENGTH);
    return error == 0 || error == NGTCP2_ERR_VERSION_NEGOTIATION;
}

quic_header quic_packet_header(const quic_packet *packet, quic_route *route) {
    ngtcp2_version_cid ids;
    if (!read_ids(packet, &ids)) return QUIC_HEADER_INVALID;
    // Version 0 is a short header, or Version Negotiation.
    if (ids.version != 0 && ids.version != NGTCP2_PROTO_VER_V1) {
        return packet->length >= NGTCP2_MAX_UDP_PAYLOAD_SIZE ? QUIC_HEADER_OTHER_VERSION : QUIC_HEADER_INVALID;
    }
    if (ids.dcidlen > NGTCP2_MAX_CIDLEN) return QUIC_HEADER_INVALID;
    *route = quic_id_route(ids.dcid, ids.dcidlen);
    return *(const uint8_t *)packet->bytes & 0x80 ? QUIC_HEADER_LONG : QUIC_HEADER_SHORT;
}

static bool read_initial_header(const quic_packet *packet, ngtcp2_pkt_hd *header) {
    return quic_lib.ngtcp2_accept(header, packet->bytes, packet->length) == 0 && header->type == NGTCP2_PKT_INITIAL
        && header->version == NGTCP2_PROTO_VER_V1 && header->dcid.datalen >= NGTCP2_MIN_INITIAL_DCIDLEN;
}

quic_initial quic_read_initial(
    const quic_socket *socket, const quic_packet *packet, uint64_t now, ngtcp2_pkt_hd *header, ngtcp2_cid *original) {
    if (!read_initial_header(packet, header)) return QUIC_INITIAL_INVALID;
    *original = header->dcid;
    // Another kind of token is from a server that had this address before.
    if (header->tokenlen == 0 || header->token[0] != NGTCP2_CRYPTO_TOKEN_MAGIC_RETRY) return QUIC_INITIAL_UNVALIDATED;
    ngtcp2_addr remote = quic_path_view(&packet->path).remote;
    int error = quic_lib.ngtcp2_crypto_verify_retry_token(
        original, header->token, header->tokenlen, socket->retry_key, sizeof socket->retry_key, header->version, remote.addr,
        remote.addrlen, &header->dcid, RETRY_LIFETIME, now);
    return error == 0 ? QUIC_INITIAL_VALIDATED : QUIC_INITIAL_INVALID;
}

quic_initial quic_packet_initial(const quic_socket *socket, const quic_packet *packet, uint64_t now) {
    ngtcp2_pkt_hd header;
    ngtcp2_cid original;
    return quic_read_initial(socket, packet, now, &header, &original);
}

static void respond(quic_socket *socket, const quic_packet *packet, const uint8_t *response, ngtcp2_ssize length) {
    ngtcp2_path path = quic_path_view(&packet->path);
    if (length > 0) quic_socket_send(socket, &path, response, (size_t)length, (size_t)length);
}

void quic_send_retry(quic_socket *socket, const quic_packet *packet, uint64_t now) {
    ngtcp2_pkt_hd header;
    if (!read_initial_header(packet, &header)) return;
    ngtcp2_cid id = {.datalen = QUIC_ID_LENGTH};
    quic_random(id.data, id.datalen);
    ngtcp2_addr remote = quic_path_view(&packet->path).remote;
    uint8_t token[NGTCP2_CRYPTO_MAX_RETRY_TOKENLEN], response[256];
    ngtcp2_ssize token_length = quic_lib.ngtcp2_crypto_generate_retry_token(
        token, socket->retry_key, sizeof socket->retry_key, header.version, remote.addr, remote.addrlen, &id, &header.dcid, now);
    if (token_length < 0) return;
    ngtcp2_ssize length = quic_lib.ngtcp2_crypto_write_retry(
        response, sizeof response, header.version, &header.scid, &id, &header.dcid, token, (size_t)token_length);
    respond(socket, packet, response, length);
}

bool quic_reset_token(const quic_socket *socket, const ngtcp2_cid *id, uint8_t *token) {
    return quic_lib.ngtcp2_crypto_generate_stateless_reset_token(token, socket->reset_key, sizeof socket->reset_key, id) == 0;
}

void quic_send_reset(quic_socket *socket, const quic_packet *packet) {
    // Each reset is shorter than its cause, so two endpoints can't answer each other forever.
    if (packet->length <= MIN_SHORT_PACKET) return;
    size_t length = packet->length > MAX_RESET ? MAX_RESET : packet->length - 1;
    ngtcp2_cid id = {.datalen = QUIC_ID_LENGTH};
    memcpy(id.data, (const uint8_t *)packet->bytes + 1, id.datalen);
    uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN], noise[MAX_RESET], response[MAX_RESET];
    if (!quic_reset_token(socket, &id, token)) return;
    quic_random(noise, sizeof noise);
    respond(socket, packet, response, quic_lib.ngtcp2_pkt_write_stateless_reset(response, length, token, noise, length - sizeof token));
}

void quic_send_versions(quic_socket *socket, const quic_packet *packet) {
    ngtcp2_version_cid ids;
    if (!read_ids(packet, &ids)) return;
    uint32_t version = NGTCP2_PROTO_VER_V1;
    // Other versions may have connection IDs of 255 bytes.
    uint8_t response[600];
    ngtcp2_ssize length = quic_lib.ngtcp2_pkt_write_version_negotiation(
        response, sizeof response, 0x40, ids.scid, ids.scidlen, ids.dcid, ids.dcidlen, &version, 1);
    respond(socket, packet, response, length);
}

#endif
