import StarlingDevP2P

/// The counters of a `QUICTransport`. All but the first are totals since its start.
package struct QUICStatistics: Hashable, Sendable {
    /// Includes connections that are in their handshake, or are delivering their last bytes.
    package var openConnections: Int = 0
    /// Completed handshakes, inbound and outbound.
    package var handshakes: Int = 0
    package var retriesSent: Int = 0
    /// Datagrams that belong to no connection, and start none.
    package var droppedDatagrams: Int = 0
    /// Inbound connections that exceeded a limit.
    package var refusedConnections: Int = 0
    /// Validated changes of a peer's address.
    package var migrations: Int = 0

    var namedMetrics: [NamedMetric] {
        [
            .gauge("quic_connections", "Open QUIC connections, including pending ones.", Double(openConnections)),
            .counter("quic_handshakes_total", "Completed QUIC handshakes.", UInt64(handshakes)),
            .counter("quic_retries_total", "Retry packets sent during handshake floods.", UInt64(retriesSent)),
            .counter(
                "quic_dropped_datagrams_total", "Datagrams that belong to no connection.", UInt64(droppedDatagrams)),
            .counter("quic_refused_total", "Inbound QUIC connections above a limit.", UInt64(refusedConnections)),
            .counter("quic_migrations_total", "Changes of a QUIC peer's address.", UInt64(migrations)),
        ]
    }
}
