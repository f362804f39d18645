package import NIOCore

/// The bounds on the memory, CPU time and waiting time that peers can consume.
package struct QUICLimits: Sendable {
    /// The bounds of one `ConnectionSlots.Pool`.
    package struct Slots: Sendable {
        package var total: Int
        /// For one IPv4 address or IPv6 /64 prefix.
        package var perAddress: Int = 16
        /// The sustained rate of admissions. Four seconds' worth may arrive at once.
        package var perSecond: Int
    }

    /// The bounds of one connection's buffers, in bytes.
    package struct Buffers: Sendable {
        /// The largest flow control window. It starts at 64 KiB, and grows by the bytes that are read.
        package var receiveWindow: Int
        /// The channel is unwritable from this many unsent bytes, so that a ping doesn't queue behind megabytes.
        package var unsent: Int
        /// The channel is also unwritable from this many unacknowledged bytes.
        package var unacknowledged: Int
        /// libngtcp2's own allocations, mostly for reordering and loss detection. Exceeding it ends the connection.
        package var libraryHeap: Int
    }

    /// Clients beyond these limits get a Retry packet. There is no limit per address, because addresses may be forged.
    package var unvalidated: Slots = Slots(total: 32, perAddress: .max, perSecond: 32)
    package var unidentified: Slots = Slots(total: 128, perSecond: 1024)
    /// A handshake takes most of a millisecond, so the rates keep a flood below a quarter of the event loop's time.
    package var openingNodes: Slots = Slots(total: 128, perSecond: 128)
    package var openingBrowsers: Slots = Slots(total: 512, perSecond: 128)
    package var nodes: Slots = Slots(total: 1024, perSecond: .max)
    package var browsers: Slots = Slots(total: 512, perSecond: .max)
    /// Whether loopback and private addresses have no limit per address. Clusters and reverse proxies share one.
    package var exemptsLAN: Bool = true
    package var resetsPerSecond: Int = 256

    /// 2 MiB allow 20 MB/s at a round-trip time of 100 ms.
    package var nodeBuffers: Buffers = Buffers(
        receiveWindow: 2 << 20, unsent: 256 << 10, unacknowledged: 2 << 20, libraryHeap: 8 << 20)
    /// These also apply to every connection until its stream is open.
    package var browserBuffers: Buffers = Buffers(
        receiveWindow: 64 << 10, unsent: 32 << 10, unacknowledged: 128 << 10, libraryHeap: 512 << 10)

    /// For inbound handshakes. Like the other timeouts, it allows for a round-trip time of 10 s.
    package var handshakeTimeout: TimeAmount = .seconds(15)
    /// From the end of an inbound handshake until the stream's first byte.
    package var streamTimeout: TimeAmount = .seconds(15)
    package var idleTimeout: TimeAmount = .seconds(30)
    /// A silent connection sends a PING frame after this time, which also keeps NAT bindings alive.
    package var keepAlive: TimeAmount = .seconds(10)
    /// How long a closed channel's last bytes may take to be acknowledged.
    package var lingerTimeout: TimeAmount = .seconds(15)
    /// How long the peer then has to read them. Browsers and quic-go discard unread bytes on CONNECTION_CLOSE.
    package var readingGrace: TimeAmount = .milliseconds(500)

    /// The time between two new certificates. It must stay below the 11 days that one is valid after its first use.
    package var certificatePeriod: TimeAmount = .hours(9 * 24)
    /// How long before a rotation the next certificate is announced.
    package var certificateOverlap: TimeAmount = .hours(24)

    package init() {}
}
