import StarlingChain
import StarlingTesting
import Testing

@testable import starling_cheques

@Suite("Examples/Cheques", .timeLimit(.minutes(2)))
struct ChequesTests {
    private let simulation = Simulation(seed: 1, crypto: .plain)

    /// Requests every chunk, pays with the cheque given, and reports the chunks that it gets.
    private struct Cheat: Capability {
        typealias Message = Credit.Message
        typealias Event = UInt64
        static let name = Credit.name
        let total: UInt64?
        let key: PrivateKey

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            if let total {
                node.send(.cheque(Cheque(to: peer.publicKey.address, total: total, key: key).bytes), to: peer)
            }
            node.send(.request(.max), to: peer)
            node.send(.request(1), to: peer)
        }

        mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
            guard case .chunk(let number) = message else { return }
            node.emit(number)
            node.send(.request(number + 1), to: peer)
        }
    }

    /// Adds a node that connects to the first one, which has account 0.
    @discardableResult
    private func add(_ account: Int, _ capability: (Devnet) -> some Capability) throws -> (SimulatedNode, Devnet) {
        let store = MemoryStore()
        let devnet = try Devnet(account: account, store: store)
        let node = try simulation.add(
            hosts: [devnet.configuration.chain, CapabilityConfiguration(capability(devnet))], key: devnet.key,
            store: store,
            peers: account == 0 ? [] : [NodeContact(index: 0, key: DevAccounts.key(0))])
        return (node, devnet)
    }

    private func submit(_ transaction: Transaction, at node: SimulatedNode) {
        simulation.handle(.submit(transaction, ReplyTo { _ in }), at: node)
    }

    /// Runs the simulation, and submits transactions as the program does.
    private func run(seconds: Int) {
        var pending: [(SimulatedNode, Transaction)] = []
        simulation.eventObserver = { node, event in
            guard case .cash(let transaction) = event.event(of: Credit.self) else {
                return
            }
            pending.append((node, transaction))
        }
        for _ in 0..<10 * seconds {
            simulation.run(for: .milliseconds(100))
            while let (node, transaction) = pending.popLast() { submit(transaction, at: node) }
        }
    }

    private func balances(_ accounts: Int..., on devnet: Devnet) throws -> [UInt64?] {
        let keys = accounts.map { DevAccounts.address($0).bytes }
        let values = try devnet.read(keys).values
        return keys.map { values[$0] }
    }

    @Test func buyersPayForEachChunkOnceAcrossRestarts() throws {
        let (seller, devnet) = try add(0) { Credit($0, wanted: 0) }
        let (buyer, _) = try add(1) { Credit($0, wanted: 103) }
        try add(2) { Credit($0, wanted: 37) }
        for node in [buyer, seller, buyer] {
            run(seconds: 4)
            #expect(try balances(1, on: devnet) != [97], "the restart interrupts the purchase")
            simulation.crash(node)
            try simulation.restart(node)
        }
        run(seconds: 120)
        #expect(try balances(0, 1, 2, on: devnet) == [340, 97, 163] && simulation.offences == [])
    }

    @Test(
        "a cheat gets at most one threshold more than it pays for",
        arguments: [(1, nil, 0), (9, 500, 0), (1, 500, 200), (1, 7, 7)] as [(Int, UInt64?, UInt64)])
    func cheat(account: Int, total: UInt64?, paid: UInt64) throws {
        let (seller, devnet) = try add(0) { Credit($0, wanted: 0) }
        let (cheat, _) = try add(account) { Cheat(total: total, key: $0.key) }
        for node in [cheat, seller] {
            run(seconds: 20)
            simulation.crash(node)
            try simulation.restart(node)
        }
        run(seconds: 60)
        #expect(cheat.events(of: Cheat.self).max() == paid + Credit.threshold)
        #expect(cheat.events(of: Cheat.self).count { $0 == 1 } == 3, "the cheat has tried again after each restart")
        #expect(try balances(0, on: devnet) == [200 + paid])
    }

    @Test func noChequeIsPaidTwice() throws {
        let (node, devnet) = try add(0) { Credit($0, wanted: 0) }
        let cheques = [30, 30, 20, 45].map { Cheque(to: DevAccounts.address(2), total: $0, key: DevAccounts.key(1)) }
        run(seconds: 1)
        // All four enter the pool before the first is mined, so only their execution can refuse them.
        for (nonce, cheque) in cheques.enumerated() {
            submit(devnet.transaction(cashing: cheque, nonce: UInt64(nonce)), at: node)
        }
        run(seconds: 3)
        simulation.crash(node)
        try simulation.restart(node)
        submit(devnet.transaction(cashing: cheques[3], nonce: 4), at: node)
        run(seconds: 5)
        #expect(try balances(1, 2, on: devnet) == [155, 245] && devnet.read([]).nonce == 4)
    }

    @Test func aChangedChequeIsNotTheIssuers() {
        let cheque = Cheque(to: DevAccounts.address(2), total: 5, key: DevAccounts.key(1))
        #expect(Cheque(cheque.bytes) == cheque)
        for index in cheque.bytes.indices {
            var changed = cheque.bytes
            changed[index] ^= 1
            #expect(Cheque(changed)?.issuer != cheque.issuer && Cheque(Array(cheque.bytes[..<index])) == nil)
        }
    }
}
