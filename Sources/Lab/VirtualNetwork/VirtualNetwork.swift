package import StarlingFaults
package import StarlingSansIO

/// The network between the nodes: decides whether and when packets arrive.
package struct VirtualNetwork: Sendable {
    /// The network state of one node: its region, partition side, access link and NAT.
    ///
    /// It is a class, so that threads can serve different nodes at once: a non-`mutating` method of the network changes
    /// only the `Place` of the node that it is called for. Every method that draws random numbers is `mutating`.
    private final class Place: @unchecked Sendable {
        let region: Int
        /// The group of nodes that it belongs to in a partition; see `setBlocked`.
        var side = 0
        var link: AccessLink
        /// A copy of `link.download`, which the threads of other nodes may read.
        var download: Double
        var nat: NATTable?
        /// The queues of links whose bandwidth a disruption limits, by receiver.
        var bottlenecks: [Int: Bottleneck] = [:]

        init(region: Int, link: AccessLink) {
            self.region = region
            self.link = link
            download = link.download
        }
    }

    /// The number of sides in partitions.
    package static let maxSides = 64

    package var model: LinkModel
    /// The active link faults, which apply in addition to the model's delay and loss.
    package var disruptions: [Disruption] = []
    /// Whether a node is, or was, behind a NAT.
    package private(set) var hasNAT = false
    private let seed: UInt64
    private var random: NodeRandom
    private var places: [Place] = []
    /// For each side a bit set of the sides that its packets don't reach.
    private var deaf = [UInt64](repeating: 0, count: maxSides)

    package init(_ model: LinkModel, seed: UInt64) {
        self.model = model
        self.seed = seed
        random = NodeRandom(seed: seed, stream: 0x6c69_6e6b)
    }

    /// Adds a node, with a random region, and perhaps behind a NAT.
    package mutating func add(now: Instant) {
        let region =
            switch model.distance {
            case .uniform: 0
            case .regions where !model.placement.isEmpty: model.placement[places.count % model.placement.count]
            case .regions(let table): table.region(drawing: random.next())
            }
        let line =
            model.lines.isEmpty
            ? AccessLine(upload: model.uploadBytesPerSecond, download: model.downloadBytesPerSecond)
            : AccessLine.drawn(by: random.next(), from: model.lines)
        let link = AccessLink(upload: line.upload, download: line.download, now: now)
        places.append(Place(region: region, link: link))
        setBehindNAT(places.count - 1, random.chance(model.natShare))
    }

    // MARK: Nodes

    package func regionName(of node: Int) -> String? {
        if case .regions(let table) = model.distance { table.regions[places[node].region].name } else { nil }
    }

    package func isBehindNAT(_ node: Int) -> Bool { places[node].nat != nil }

    package func isBehindSymmetricNAT(_ node: Int) -> Bool { hasNAT && places[node].nat?.kind == .symmetric }

    package mutating func setBehindNAT(_ node: Int, _ isHidden: Bool) {
        setNAT(isHidden ? model.natKinds[node % model.natKinds.count] : nil, of: node)
    }

    package mutating func setNAT(_ kind: NATKind?, of node: Int) {
        places[node].nat = kind.map(NATTable.init)
        hasNAT = hasNAT || kind != nil
    }

    package mutating func setLink(of node: Int, upload: Double, download: Double) {
        places[node].link.upload = upload
        places[node].link.download = download
        places[node].download = download
    }

    package mutating func setSide(_ side: Int, of node: Int) { places[node].side = side }

    /// Blocks packets from one side to another, or lets them through again.
    package mutating func setBlocked(from: Int, to: Int, _ isBlocked: Bool) {
        let bit = UInt64(1) << UInt64(to)
        deaf[from] = isBlocked ? deaf[from] | bit : deaf[from] & ~bit
    }

    package mutating func heal() { deaf = [UInt64](repeating: 0, count: Self.maxSides) }

    package func isBlocked(from: Int, to: Int) -> Bool {
        deaf[places[from].side] >> UInt64(places[to].side) & 1 == 1 || fault(from, to).isCut
    }

    private func fault(_ from: Int, _ to: Int) -> LinkFault {
        disruptions.isEmpty ? .sound : disruptions.link(from: from, to: to)
    }

    private func loss(_ from: Int, _ to: Int) -> Double { max(model.loss, fault(from, to).loss) }

    /// Queues bytes for sending, and returns when they have passed the sender's access link and any bottleneck.
    package func leave(_ bytes: Int, from: Int, to: Int, now: Instant) -> Instant {
        let (left, fault) = (places[from].link.send(bytes, now: now), fault(from, to))
        return fault.bandwidth == nil
            ? left : places[from].bottlenecks[to, default: Bottleneck()].pass(bytes, fault, now: left)
    }

    /// The time at which a link's bottleneck accepts packets again; nil if it accepts them now.
    package func linkFree(from: Int, to: Int, now: Instant) -> Instant? {
        places[from].bottlenecks[to]?.fullUntil(fault(from, to), now: now)
    }

    /// The lower of the sender's upload and the receiver's download bandwidth, in bytes per second.
    package func accessBandwidth(from: Int, to: Int) -> Double {
        min(places[from].link.upload, places[to].download)
    }

    // MARK: Delays

    /// The one-way delay between two nodes without jitter. It is symmetric, and the same in every run with the seed.
    package func distance(_ left: Int, _ right: Int) -> Duration {
        switch model.distance {
        case .uniform(let least, let most):
            let pair = UInt64(min(left, right)) << 32 | UInt64(max(left, right))
            let span = UInt64(max(0, (most - least).nanoseconds)) &+ 1
            return least + .nanoseconds(Int64(mix(seed ^ mix(pair)) % span))
        case .regions(let table): return table.delay(places[left].region, places[right].region)
        }
    }

    /// The minimum one-way delay between any two nodes.
    package var leastDistance: Duration {
        switch model.distance {
        case .uniform(let least, _): least
        case .regions(let table): table.leastDelay
        }
    }

    /// The time that bytes take from one node to another on idle links, without jitter and faults.
    package func leastDelay(of bytes: Int, from: Int, to: Int) -> Duration {
        AccessLink.time(bytes, at: places[from].link.upload) + distance(from, to)
    }

    /// A one-way delay with jitter.
    package mutating func delay(_ from: Int, _ to: Int) -> Duration {
        distance(from, to) + jitter() + fault(from, to).drawDelay(using: &random)
    }

    /// A random number with an exponential distribution around the model's mean. It is interpolated between powers of
    /// two with integers only, so that all machines get the same numbers.
    private mutating func jitter() -> Duration {
        let mean = model.jitter.nanoseconds
        guard mean > 0 else { return .zero }
        let draw = random.next()
        let halvings = Int64(min(16, (draw >> 32).trailingZeroBitCount))
        // ln 2 = 0.693, in units of 1/1024.
        let octave = mean / 1024 * 710
        return .nanoseconds(halvings * octave + Int64(draw & 0xffff) * (octave >> 16))
    }

    // MARK: Datagrams

    /// Sends a datagram, and returns its arrival times at the receiver's access link: none if it is lost, two if it is
    /// duplicated.
    package mutating func sendDatagram(_ bytes: Int, from: Int, to: Int, now: Instant) -> [Instant] {
        leave(datagram: bytes, from: from, to: to, now: now).map { carryDatagram(from: from, to: to, left: $0) } ?? []
    }

    /// Queues a datagram, and returns when it leaves the sender; nil if a queue is full or `isAimed` is false.
    package func leave(datagram bytes: Int, from: Int, to: Int, isAimed: Bool = true, now: Instant) -> Instant? {
        places[from].nat?.sent(to: to, .datagram(isAimed: isAimed), now: now, memory: model.natMemory)
        guard isAimed, places[from].link.uploadBacklog(now) + bytes <= model.queueBytes,
            linkFree(from: from, to: to, now: now) == nil
        else { return nil }
        return leave(bytes, from: from, to: to, now: now)
    }

    /// The second half of `sendDatagram`, for a datagram that leaves its sender at `left`.
    package mutating func carryDatagram(from: Int, to: Int, left: Instant) -> [Instant] {
        guard !isBlocked(from: from, to: to), !random.chance(loss(from, to)) else { return [] }
        var arrivals: [Instant] = []
        for _ in 0..<(random.chance(model.duplication) ? 2 : 1) {
            var delay = self.delay(from, to)
            if random.chance(model.reordering) { delay += random.duration(below: model.reorderingDelay) }
            arrivals.append(left + delay)
        }
        return arrivals
    }

    /// Passes a packet through the receiver's access link, which delivers it now, delays it or drops it.
    package func receive(_ bytes: Int, at node: Int, isDatagram: Bool, now: Instant) -> Reception {
        if isDatagram, places[node].link.downloadBacklog(now) + bytes > model.queueBytes { return .lost }
        return places[node].link.receive(bytes, now: now).map { .later($0) } ?? .now
    }

    package enum Reception {
        case now
        case later(Instant)
        case lost
    }

    /// Whether the receiver's NAT lets a packet through.
    package func admits(from: Int, to: Int, _ ports: PacketPorts = .datagram(), now: Instant) -> Bool {
        places[to].nat?.admits(from, ports, now: now, memory: model.natMemory) ?? true
    }

    // MARK: TCP

    /// Sends a SYN, and returns when it reaches the target; nil if it never does.
    package mutating func dial(from: Int, to: Int, _ ports: PacketPorts = .syn(), now: Instant) -> Instant? {
        places[from].nat?.sent(to: to, ports, now: now, memory: model.natMemory)
        guard !isBlocked(from: from, to: to), !isBlocked(from: to, to: from),
            admits(from: from, to: to, ports, now: now)
        else { return nil }
        // A lost SYN is retransmitted after one second, then after two, four and so on (RFC 6298).
        var waited = Duration.zero
        var next = Duration.seconds(1)
        while random.chance(loss(from, to)) {
            waited += next
            next = next + next
            if waited > model.connectTimeout { return nil }
        }
        return now + waited + delay(from, to)
    }

    /// The time at which a node's full upload queue has drained to half; nil if the queue isn't full.
    package func uploadFree(of node: Int, now: Instant) -> Instant? {
        let link = places[node].link
        guard link.uploadBacklog(now) >= model.queueBytes else { return nil }
        return link.uploadFree - AccessLink.time(model.queueBytes / 2, at: link.upload)
    }

    /// Sends bytes over TCP, and returns when the last of them reaches the receiver's access link.
    package mutating func sendStream(_ bytes: Int, from: Int, to: Int, now: Instant) -> Instant {
        carryStream(bytes, from: from, to: to, left: leave(bytes, from: from, to: to, now: now))
    }

    /// The second half of `sendStream`, for bytes that leave their sender at `left`.
    package mutating func carryStream(_ bytes: Int, from: Int, to: Int, left: Instant) -> Instant {
        left + delay(from, to) + retransmission(bytes, from, to)
    }

    /// How long bytes wait for the congestion window of their connection.
    package func wait(for bytes: Int, in window: inout CongestionWindow, from: Int, to: Int, now: Instant) -> Duration {
        window.wait(for: bytes, roundTrip: roundTrip(from, to), bandwidth: places[from].link.upload, now: now)
    }

    private func roundTrip(_ from: Int, _ to: Int) -> Duration {
        distance(from, to) * 2 + .seconds(fault(from, to).delay + fault(to, from).delay)
    }

    private mutating func retransmission(_ bytes: Int, _ from: Int, _ to: Int) -> Duration {
        let loss = loss(from, to)
        guard loss > 0 else { return .zero }
        return TCPModel.retransmission(of: bytes, loss: loss, roundTrip: roundTrip(from, to), using: &random)
    }
}

/// A hash that looks random (SplitMix64's finalizer).
package func mix(_ value: UInt64) -> UInt64 {
    var z = value &+ 0x9e37_79b9_7f4a_7c15
    z = (z ^ z >> 30) &* 0xbf58_476d_1ce4_e5b9
    z = (z ^ z >> 27) &* 0x94d0_49bb_1331_11eb
    return z ^ z >> 31
}

extension Instant {
    package static func - (instant: Self, duration: Duration) -> Self { instant + (.zero - duration) }
}
