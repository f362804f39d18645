import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

/// The ports and TCP connections of a simulated node's `SocketProtocol`, for one incarnation of the node.
final class VirtualSockets {
    /// An event on the way to a node.
    enum Arrival {
        case input(SocketInput)
        /// A packet that has reached the node's access link, and must still pass it.
        case packet(SocketInput, bytes: Int, from: Int)
        /// The node's uplink has capacity again.
        case writable
    }

    struct Stream {
        let node: Remote
        let id: StreamID
        var unsent: Deque<[UInt8]> = []
        /// The arrival time of the last bytes sent, which later ones can't overtake.
        var lastArrival: Instant
        var window = CongestionWindow()
    }

    private unowned let simulation: Simulation
    private unowned let node: SimulatedNode
    private var streamPort: UInt16?
    private var datagramPort: UInt16?
    private var streams: [StreamID: Stream] = [:]
    private var acceptedCount: UInt64 = 0
    /// The streams that have unsent bytes. They share the uplink round-robin.
    private var ready: Deque<StreamID> = []
    /// The streams that a partition blocks.
    private var stalled: [StreamID] = []
    private var isWaiting = false

    /// The port that a protocol gets when it requests port 0.
    private static let defaultPort: UInt16 = 6881
    private static let fetchTime: Duration = .milliseconds(50)

    init(of node: SimulatedNode, in simulation: Simulation) { (self.node, self.simulation) = (node, simulation) }

    private var now: Instant { simulation.now }

    func perform(_ effect: SocketEffect) {
        switch effect {
        case .listen(let port):
            streamPort = port == 0 ? Self.defaultPort : port
            deliver(.listening(port: streamPort ?? port), at: now, to: node.remote())
        case .bind(let port):
            datagramPort = port == 0 ? Self.defaultPort : port
            deliver(.bound(port: datagramPort ?? port), at: now, to: node.remote())
        case .dial(let id, let endpoint): dial(id, endpoint)
        case .send(let id, let bytes):
            if streams[id]?.unsent.isEmpty == true { ready.append(id) }
            streams[id]?.unsent.append(bytes)
            write()
        case .close(let id): close(id)
        case .sendDatagram(let bytes, let endpoint): send(datagram: bytes, to: endpoint)
        case .fetch(let ticket, let request):
            deliver(.fetched(ticket: ticket, simulation.web(request)), at: now + Self.fetchTime, to: node.remote())
        case .resolve(let host):
            let addresses = simulation.hostNames[host] ?? []
            deliver(.resolved(host: host, addresses), at: now + Self.fetchTime, to: node.remote())
        case .requestUpload, .cancelFetch: break
        }
    }

    /// Returns the input that an arrival causes now, if any.
    func receive(_ arrival: Arrival) -> SocketInput? {
        switch arrival {
        case .writable:
            isWaiting = false
            write()
            return nil
        case .packet(let input, let bytes, let sender):
            let isDatagram = if case .datagram = input { true } else { false }
            guard !isDatagram || simulation.network.admits(from: sender, to: node.index, now: now) else { return nil }
            switch simulation.network.receive(bytes, at: node.index, isDatagram: isDatagram, now: now) {
            case .now: deliver(input, at: now, to: node.remote())
            case .later(let moment): deliver(input, at: moment, to: node.remote())
            case .lost: return nil
            }
            node.traffic.bytesReceived &+= UInt64(bytes)
            return nil
        case .input(let input):
            if case .closed(let id) = input { streams[id] = nil }
            if case .received(let id, _) = input, streams[id] == nil { return nil }
            return input
        }
    }

    func closeAll() { for id in streams.keys.sorted() { close(id) } }

    /// Resumes the streams that a partition blocked.
    func releaseStreams() {
        ready += stalled
        stalled = []
        write()
    }

    private func deliver(_ input: SocketInput, at moment: Instant, to remote: Remote) {
        simulation.schedule(.socket(.input(input)), at: moment, remote)
    }

    private func dial(_ id: StreamID, _ endpoint: Endpoint) {
        guard let index = simulation.nodeByAddress[endpoint.ip],
            let arrival = simulation.network.dial(from: node.index, to: index, now: now)
        else { return deliver(.closed(id), at: now + simulation.links.connectTimeout, to: node.remote()) }
        let target = simulation.nodes[index]
        let established = arrival + simulation.network.delay(index, node.index)
        guard let far = target.sockets, far.streamPort == endpoint.port else {
            return deliver(.closed(id), at: established, to: node.remote())
        }
        far.acceptedCount += 1
        let accepted: StreamID = .accepted(far.acceptedCount)
        streams[id] = Stream(node: target.remote(), id: accepted, lastArrival: arrival)
        far.streams[accepted] = Stream(node: node.remote(), id: id, lastArrival: established)
        let source = Endpoint(ip: node.endpoint.ip, port: UInt16(32_768 + id.rawValue % 28_000))
        deliver(.accepted(accepted, from: source), at: arrival, to: target.remote())
        deliver(.connected(id), at: established, to: node.remote())
    }

    private func close(_ id: StreamID) {
        guard let stream = streams.removeValue(forKey: id) else { return }
        let far = Int(stream.node.node)
        guard !simulation.network.isBlocked(from: node.index, to: far) else { return }
        let arrival = max(now + simulation.network.delay(node.index, far), stream.lastArrival)
        simulation.schedule(.socket(.packet(.closed(stream.id), bytes: 0, from: node.index)), at: arrival, stream.node)
    }

    private func write() {
        while !isWaiting, let id = ready.first {
            if let free = simulation.network.uploadFree(of: node.index, now: now) {
                isWaiting = true
                return simulation.schedule(.socket(.writable), at: max(free, now), node.remote())
            }
            ready.removeFirst()
            guard var stream = streams.removeValue(forKey: id) else { continue }
            let far = Int(stream.node.node)
            if simulation.network.isBlocked(from: node.index, to: far) {
                stalled.append(id)
            } else if let bytes = stream.unsent.popFirst() {
                deliver(.sent(id, bytes: bytes.count), at: transmit(bytes, on: &stream), to: node.remote())
                if !stream.unsent.isEmpty { ready.append(id) }
            }
            streams[id] = stream
        }
    }

    /// Returns the time at which the bytes leave the node.
    private func transmit(_ bytes: [UInt8], on stream: inout Stream) -> Instant {
        let far = Int(stream.node.node)
        node.traffic.bytesSent &+= UInt64(bytes.count)
        var left = simulation.network.leave(bytes.count, from: node.index, to: far, now: now)
        if simulation.network.model.isMeasured {
            let wait = simulation.network.wait(
                for: bytes.count, in: &stream.window, from: node.index, to: far, now: now)
            left = left + wait
        }
        let arrival = simulation.network.carryStream(bytes.count, from: node.index, to: far, left: left)
        stream.lastArrival = max(arrival, stream.lastArrival)
        let packet: Arrival = .packet(.received(stream.id, bytes), bytes: bytes.count, from: node.index)
        simulation.schedule(.socket(packet), at: stream.lastArrival, stream.node)
        return left
    }

    private func send(datagram bytes: [UInt8], to endpoint: Endpoint) {
        guard let port = datagramPort else { return }
        node.traffic.bytesSent &+= UInt64(bytes.count)
        guard let index = simulation.nodeByAddress[endpoint.ip],
            simulation.nodes[index].sockets?.datagramPort == endpoint.port
        else { return }
        let input: SocketInput = .datagram(bytes, from: Endpoint(ip: node.endpoint.ip, port: port))
        for arrival in simulation.network.sendDatagram(bytes.count, from: node.index, to: index, now: now) {
            let packet: Arrival = .packet(input, bytes: bytes.count, from: node.index)
            simulation.schedule(.socket(packet), at: arrival, simulation.nodes[index].remote())
        }
    }
}

extension SocketInput {
    /// The bytes that the trace hashes.
    var payload: [UInt8] {
        switch self {
        case .received(_, let bytes), .datagram(let bytes, _): bytes
        default: []
        }
    }
}
