import DequeModule
import StarlingDevP2P
import StarlingFaults
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

// A node's UDP socket and TCP connections.
extension Lane {
    // MARK: Datagrams

    func sendDatagram(_ bytes: [UInt8], to: Endpoint, from node: SimulatedNode) {
        if simulation.needsOneThread,
            let (datagrams, delay) = simulation.crowd?.respond(to: bytes, at: to, from: node, now: now)
        {
            if !datagrams.isEmpty { schedule(.crowdDatagrams(datagrams, from: to), at: now + delay, node) }
            return
        }
        guard let (index, isAimed) = simulation.target(to, from: node), simulation.nodes[index].isRunning else {
            return
        }
        node.traffic.bytesSent &+= UInt64(bytes.count)
        let left = simulation.network.leave(
            datagram: bytes.count, from: node.index, to: index, isAimed: isAimed, now: now)
        if let left { enqueue(.datagram(bytes, to: index, left: left), node) }
    }

    func receiveDatagram(_ bytes: [UInt8], from: Remote, _ isPastLink: Bool, at node: SimulatedNode) {
        if !isPastLink {
            guard simulation.network.admits(from: Int(from.node), to: node.index, now: now) else { return }
            switch simulation.network.receive(bytes.count, at: node.index, isDatagram: true, now: now) {
            case .now: break
            case .later(let moment): return schedule(.datagram(bytes, from: from, isPastLink: true), at: moment, node)
            case .lost: return
            }
        }
        enqueue(.trace(Trace.Event(.datagram, bytes)), node)
        node.traffic.datagramsReceived &+= 1
        node.traffic.bytesReceived &+= UInt64(bytes.count)
        let sender = simulation.nodes[Int(from.node)]
        handle(
            .datagram(bytes, from: simulation.source(sender, port: sender.configuration.udpPort, at: node)), at: node)
    }

    // MARK: Dials

    func connected(
        _ id: ConnectionID, to remote: Remote, key: PublicKey?, remoteIsReady: Instant, _ node: SimulatedNode
    ) {
        enqueue(.trace(Trace.Event(.connected)), node)
        node.traffic.connectionsOpened &+= 1
        let machine = node.makeConnection(key, crypto: simulation.crypto, now: now)
        let connection = VirtualConnection(machine, remote: remote, lastArrival: remoteIsReady)
        node.connections[id] = connection
        if id.isAccepted {
            let other = simulation.nodes[Int(remote.node)]
            handle(.accepted(id, from: simulation.source(other, port: other.endpoint.port, at: node)), at: node)
        }
        flush(id, connection, of: node)
    }

    // MARK: Bytes

    func receiveBytes(_ bytes: [UInt8], of id: ConnectionID, from: Remote, _ isPastLink: Bool, at node: SimulatedNode) {
        let connection = node.connections[id]
        if isPastLink {
            connection?.queuedBytes -= bytes.count
            deliver(bytes, of: id, from: from, at: node)
        } else if let connection {
            connection.heldSegments.append(bytes)
        } else {
            download(bytes, of: id, from: from, at: node)
        }
        // TCP's flow control: a connection has about a second of data in the download queue, so that all share a slow link.
        let window = simulation.network.accessBandwidth(from: Int(from.node), to: node.index)
        while let segment = node.connections[id]?.nextSegment(window: window) {
            download(segment, of: id, from: from, at: node)
        }
        if connection?.isRemoteClosed == true { receiveClose(of: id, at: node) }
    }

    private func download(_ bytes: [UInt8], of id: ConnectionID, from: Remote, at node: SimulatedNode) {
        guard
            case .later(let moment) = simulation.network.receive(
                bytes.count, at: node.index, isDatagram: false, now: now)
        else { return deliver(bytes, of: id, from: from, at: node) }
        node.connections[id]?.queuedBytes += bytes.count
        schedule(.bytes(id, bytes, from: from, isPastLink: true), at: moment, node)
    }

    /// Handles the peer's FIN, which can't overtake its last bytes.
    func receiveClose(of id: ConnectionID, at node: SimulatedNode) {
        let connection = node.connections[id]
        connection?.isRemoteClosed = true
        guard connection?.queuedBytes ?? 0 <= 0 else { return }
        enqueue(.trace(Trace.Event(.closed)), node)
        guard let connection else { return }
        connection.machine.remoteClosed(now: node.clock.local(now))
        flush(id, connection, of: node)
    }

    private func deliver(_ bytes: [UInt8], of id: ConnectionID, from: Remote, at node: SimulatedNode) {
        if simulation.tracesBytes { enqueue(.trace(Trace.Event(.bytes, bytes)), node) }
        node.traffic.bytesReceived &+= UInt64(bytes.count)
        guard let connection = node.connections[id] else {
            // The connection no longer exists here, which the far end may not know.
            return enqueue(.closed(from, after: nil), node)
        }
        connection.machine.receive(bytes[...], now: node.clock.local(now))
        if let arrival = connection.machine.takeArrival() { handle(.arrived(id, arrival), at: node) }
        flush(id, connection, of: node)
    }

    /// Sends a batch of messages, in several writes if the link is slow.
    ///
    /// A write arrives all at once. With a single write, the first message would wait for the last, and a sliding
    /// window would degrade to stop-and-wait.
    func send(
        messages: [OutboundMessage], on id: ConnectionID, _ connection: VirtualConnection, of node: SimulatedNode
    ) {
        defer { flush(id, connection, of: node) }
        let local = node.clock.local(now)
        let bandwidth = simulation.network.accessBandwidth(from: node.index, to: Int(connection.remote.node))
        guard bandwidth < VirtualConnection.slowBandwidth else { return connection.machine.send(messages, now: local) }
        var bytes = 0
        for message in messages {
            connection.machine.send([message], now: local)
            bytes += message.frameBytes
            guard Double(bytes) >= bandwidth * VirtualConnection.writeSeconds else { continue }
            write(id, connection, of: node)
            bytes = 0
        }
    }

    /// Sends a connection's output, passes its events to the node, and schedules its deadline.
    func flush(_ id: ConnectionID, _ connection: VirtualConnection, of node: SimulatedNode) {
        while true {
            write(id, connection, of: node)
            let isHeld = connection.isPaused && !connection.machine.wantsClose
            let events = isHeld ? [] : connection.machine.takeEvents(now: node.clock.local(now))
            if connection.machine.ending == .finished || connection.machine.wantsClose && !connection.machine.hasBytes {
                if node.connections.removeValue(forKey: id) != nil {
                    enqueue(.closed(connection.remote, after: connection), node)
                }
            } else if let deadline = connection.machine.deadline {
                scheduleDeadline(deadline, id, connection, of: node)
            }
            let control = connection.machine.takeControlBytes()
            if control > 0 { handle(.controlSent(control), at: node) }
            if !events.isEmpty { handle(.connection(id, events), at: node) }
            if let written = connection.takeWritten(id) { handle(written, at: node) }
            guard !events.isEmpty else { return }
            if case .identified = events[0], simulation.nodes[Int(connection.remote.node)].outage == .tooManyPeers {
                connection.machine.disconnect(.tooManyPeers, now: node.clock.local(now))
            }
            // Reading the events may have released messages that the connection held back, or responses of the node.
            guard connection.machine.hasEvents || connection.machine.hasBytes && !connection.isWaiting else { return }
        }
    }

    /// Sends a connection's output while TCP accepts it.
    private func write(_ id: ConnectionID, _ connection: VirtualConnection, of node: SimulatedNode) {
        guard connection.machine.hasBytes else { return }
        let far = Int(connection.remote.node)
        guard !simulation.network.isBlocked(from: node.index, to: far) else { return }
        let acksAreBlocked = simulation.network.isBlocked(from: far, to: node.index)
        while connection.machine.hasBytes, !connection.isWaiting,
            !acksAreBlocked || connection.unacknowledged < TCPModel.initialWindow
        {
            if let free = simulation.network.uploadFree(of: node.index, now: now)
                ?? simulation.network.linkFree(from: node.index, to: far, now: now)
            {
                connection.isWaiting = true
                return schedule(.writable(id), at: max(free, now), node)
            }
            let bandwidth = simulation.network.accessBandwidth(from: node.index, to: far)
            for segment in connection.takeSegments(at: bandwidth, now: node.clock.local(now)) {
                if acksAreBlocked { connection.unacknowledged += segment.count }
                send(segment, on: id, connection, of: node)
            }
        }
    }

    func send(_ bytes: [UInt8], on id: ConnectionID, _ connection: VirtualConnection, of node: SimulatedNode) {
        node.traffic.bytesSent &+= UInt64(bytes.count)
        let (far, isMeasured) = (Int(connection.remote.node), simulation.network.model.isMeasured)
        let count = isMeasured ? TCPModel.withHeaders(bytes.count) : bytes.count
        var left = simulation.network.leave(count, from: node.index, to: far, now: now)
        if isMeasured {
            let wait = simulation.network.wait(
                for: bytes.count, in: &connection.window, from: node.index, to: far, now: now)
            left = left + wait
        }
        enqueue(.bytes(bytes, id, connection, left: left), node)
    }

    private func scheduleDeadline(
        _ deadline: Instant, _ id: ConnectionID, _ connection: VirtualConnection, of node: SimulatedNode
    ) {
        // A timer that fires too early checks again, so a deadline that moves later costs nothing.
        let moment = max(node.clock.moment(deadline), now)
        guard moment < connection.scheduled ?? .distantFuture else { return }
        connection.scheduled = moment
        schedule(.connectionDeadline(id), at: moment, node)
    }
}

extension SimulatedNode {
    fileprivate func makeConnection(_ key: PublicKey?, crypto: Simulation.Crypto, now: Instant) -> PeerConnection {
        let identity = configuration.key
        let hello = core.localHello
        let local = clock.local(now)
        let random = self.random.fork()
        let limits: ConnectionLimits = .standard.scaled(by: configuration.timeoutScale)
        if crypto == .plain {
            return PeerConnection(
                plainWith: key, identity: identity, hello: hello, random: random, now: local, limits: limits)
        }
        guard let key else {
            return PeerConnection(recipient: identity, hello: hello, random: random, now: local, limits: limits)
        }
        return PeerConnection(
            initiatorTo: key, identity: identity, hello: hello, random: random, now: local, limits: limits)
    }
}
