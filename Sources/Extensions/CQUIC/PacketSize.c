// Black hole detection (RFC 8899, section 4.3).
//
// libngtcp2 never lowers the packet size that it has discovered. If the path's MTU shrinks, full packets are lost, often
// without any error, while small ones keep the connection alive. The symptom is that the oldest sent bytes of a stream stay
// unacknowledged. An outage looks the same, and then costs only slightly smaller packets for a while.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

// The second retransmission is due after this many probe timeouts.
enum { STALL_PROBE_TIMEOUTS = 3 };

// On a fast path, a shorter stall is more likely caused by a busy peer.
#define MIN_STALL (500 * NGTCP2_MILLISECONDS)

// PMTU_RAISE_TIMER of RFC 8899: the discovered size is tried again after this time.
#define RAISE_INTERVAL (600 * NGTCP2_SECONDS)

void quic_detect_black_hole(quic_connection *connection, uint64_t now) {
    for (const quic_queue *queue = connection->queues; queue < connection->queues + QUIC_MAX_QUEUES; queue++) {
        if (queue->backlog.unacknowledged == queue->backlog.unsent) continue;
        uint64_t stall = now - queue->waiting_since;
        if (stall >= MIN_STALL && stall >= STALL_PROBE_TIMEOUTS * quic_lib.ngtcp2_conn_get_pto(connection->conn)) {
            connection->small_packets_until = now + RAISE_INTERVAL;
        }
    }
}

size_t quic_packet_limit(const quic_connection *connection, uint64_t now) {
    return now < connection->small_packets_until ? QUIC_BASE_PACKET : QUIC_MAX_PACKET;
}

#endif
