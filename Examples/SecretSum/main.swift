import StarlingP2P

enum Round: String, Codable { case share, subtotal }

/// One party's value for another in one round.
struct Contribution: P2PRequest {
    typealias Response = NoResponse
    let round: Round
    let value: UInt64
}

struct Dropout: Error, Equatable, CustomStringConvertible {
    let round: Round
    let parties: [NodeID]
    var description: String { "dropped out before sending a \(round): \(parties.map(\.hex).joined(separator: ", "))" }
}

/// Additive secret sharing modulo 2^64. Teaching code; README.md lists its assumptions.
actor Party {
    private(set) var received: [Round: [NodeID: UInt64]] = [:]

    nonisolated var messages: MessageProtocol {
        var messages = MessageProtocol("sum")
        messages.handle(Contribution.self) { contribution, peer in try await self.record(contribution, from: peer.id) }
        return messages
    }

    /// Returns the sum of all parties' secrets. Each party sees only random shares and their subtotals.
    func sum(_ secret: UInt64, with others: Set<NodeID>, on node: P2PNode, timeout: Duration) async throws -> UInt64 {
        let shares = Dictionary(uniqueKeysWithValues: others.map { ($0, UInt64.random(in: 0 ... .max)) })
        let ownShare = shares.values.reduce(secret, &-)
        let subtotal = try await ownShare &+ exchange(.share, shares, on: node, timeout: timeout)
        return try await subtotal &+ exchange(.subtotal, shares.mapValues { _ in subtotal }, on: node, timeout: timeout)
    }

    /// Values may arrive before this party knows the others, so it keeps a limited number from anyone.
    private func record(_ contribution: Contribution, from id: NodeID) throws {
        let values = received[contribution.round] ?? [:]
        guard values[id] == nil, values.count < 1000 else { throw RequestRejection("duplicate, or too many parties") }
        received[contribution.round, default: [:]][id] = contribution.value
    }

    /// Sends each party its value, and returns the sum of the values that those parties send back.
    private func exchange(
        _ round: Round, _ values: [NodeID: UInt64], on node: P2PNode, timeout: Duration
    ) async throws -> UInt64 {
        let deadline = ContinuousClock.now + timeout
        await withDiscardingTaskGroup { group in
            for (id, value) in values {
                // An error isn't a dropout: a party that has its result may exit before it responds.
                group.addTask {
                    let peer = try? await node.connect(id, timeout: timeout)
                    try? await peer?.request(Contribution(round: round, value: value), timeout: deadline - .now)
                }
            }
        }
        while case let missing = values.keys.filter({ received[round]?[$0] == nil }), !missing.isEmpty {
            guard .now < deadline else { throw Dropout(round: round, parties: missing.sorted()) }
            try await Task.sleep(for: .milliseconds(50))
        }
        return values.keys.compactMap { received[round]?[$0] }.reduce(0, &+)
    }
}

do {
    let party = Party()
    try await P2PNode.run(party.messages) { node in
        for url in CommandLine.arguments.dropFirst() { try await node.connect(url) }
        Terminal.show("\(try await node.enode)")
        Terminal.show("ID: \(node.id.hex)")
        Terminal.show("Enter your number, followed by the IDs of all parties.")
        for await line in Terminal.lines() {
            let words = line.split(separator: " ").map(String.init)
            let ids = words.dropFirst().compactMap { NodeID(hex: $0) }
            let others = Set(ids).subtracting([node.id])
            if let secret = UInt64(words.first ?? ""), ids.count == words.count - 1, others.count >= 2 {
                let sum = try await party.sum(secret, with: others, on: node, timeout: .seconds(60))
                return Terminal.show("sum: \(sum)")
            }
            Terminal.show("Expected a non-negative integer, and the IDs of at least two other parties.")
        }
    }
} catch { Terminal.exit(error) }
