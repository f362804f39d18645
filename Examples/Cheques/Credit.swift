import StarlingChain

/// Sells numbered chunks on credit, at a price of 1 each, and buys the first `wanted` chunks from each peer.
///
/// A peer gets chunk n only if n ≤ (the total that it has paid on the chain) + `threshold`. The chain is the only record
/// of the debt, so a restart or a reconnection gives a peer no new credit.
struct Credit: Capability {
    typealias JobResult = Result<(head: UInt64, nonce: UInt64, values: [[UInt8]: UInt64]), any Error>

    enum Message: CodableMessage {
        case request(UInt64)
        /// A real service would send content with the number.
        case chunk(UInt64)
        case cheque([UInt8])
    }

    enum Event {
        /// The application should submit this transaction, which cashes a cheque.
        case cash(Transaction)
        case notice(String)
    }

    private struct Account {
        /// The peer's payments on the chain, its unanswered request, and this node's. Nil `awaited`: buying hasn't begun.
        var (paid, requested, awaited): (UInt64, UInt64?, UInt64?) = (0, nil, nil)
    }

    static let name: CapabilityName = CapabilityName("credit", version: 1)
    static let threshold: UInt64 = 10

    private let devnet: Devnet
    private let wanted: UInt64
    private var accounts: [ConnectionID: Account] = [:]
    /// Each issuer's newest cheque, until it is paid or bounces.
    private var cheques: [Address: Cheque] = [:]
    private var lastHead: UInt64?
    private var own: Address { devnet.key.publicKey.address }

    init(_ devnet: Devnet, wanted: UInt64) { (self.devnet, self.wanted) = (devnet, wanted) }

    mutating func started(_ node: inout CapabilityContext<Self>) { deadlineReached(&node) }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        accounts[peer.connection] = Account()
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { accounts[peer.connection] = nil }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .request(let number):
            accounts[peer.connection]?.requested = number
            if !serve(peer, &node) { node.emit(.notice("chunk \(number) for \(peer) waits for a payment")) }
        case .chunk(let number) where number == accounts[peer.connection]?.awaited && number <= wanted:
            // Paying at half of the threshold leaves credit for the time until the cheque is mined.
            if number.isMultiple(of: Self.threshold / 2) || number == wanted {
                node.send(.cheque(Cheque(to: peer.publicKey.address, total: number, key: devnet.key).bytes), to: peer)
                node.emit(.notice("received \(number) chunks from \(peer), and sent a cheque"))
            }
            request(number + 1, from: peer, &node)
        case .cheque(let bytes):
            guard let cheque = Cheque(bytes), cheque.issuer == peer.publicKey.address, cheque.payee == own else {
                return node.report(.protocolBreach, by: peer)
            }
            if cheque.total > cheques[cheque.issuer]?.total ?? 0 { cheques[cheque.issuer] = cheque }
        case .chunk: node.report(.protocolBreach, by: peer)
        }
    }

    private mutating func request(_ number: UInt64, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        accounts[peer.connection]?.awaited = number
        if number <= wanted { node.send(.request(number), to: peer) }
    }

    @discardableResult
    private mutating func serve(_ peer: Peer, _ node: inout CapabilityContext<Self>) -> Bool {
        guard let account = accounts[peer.connection], let number = account.requested,
            (1...account.paid + Self.threshold).contains(number)
        else { return false }
        accounts[peer.connection]?.requested = nil
        node.send(.chunk(number), to: peer)
        return true
    }

    /// Reads the balance of each peer and issuer, and the payments in both directions.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let others: [[UInt8]] = Set(node.peers.map(\.publicKey.address) + cheques.keys).sorted().map(\.bytes)
        node.run("read the chequebook") { [devnet, own = own.bytes] in
            Result { try devnet.read(others.flatMap { [$0, $0 + own, own + $0] }) }
        }
    }

    mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        node.deadline = node.now + .milliseconds(500)
        guard let (head, nonce, values) = try? result.get() else {
            return node.emit(.notice("can't read the chain, retrying: \(result)"))
        }
        for peer in node.peers {
            let other: [UInt8] = peer.publicKey.address.bytes
            guard let received = values[other + own.bytes], let sent = values[own.bytes + other] else { continue }
            accounts[peer.connection]?.paid = received
            serve(peer, &node)
            guard accounts[peer.connection]?.awaited == nil else { continue }
            if sent > 0 { node.emit(.notice("\(sent) chunks from \(peer) are already paid for")) }
            request(sent + 1, from: peer, &node)
        }
        var largest: (amount: UInt64, cheque: Cheque)?
        for (issuer, cheque) in cheques.sorted(by: { $0.key < $1.key }) {
            guard let paid = values[issuer.bytes + own.bytes], let balance = values[issuer.bytes] else { continue }
            if cheque.total <= paid || balance == 0 {
                cheques[issuer] = nil
                node.emit(
                    .notice(
                        "the cheque of \(issuer) for \(cheque.total) \(cheque.total <= paid ? "is paid" : "bounces")"))
            } else if cheque.total - paid > largest?.amount ?? 0 {
                largest = (cheque.total - paid, cheque)
            }
        }
        // One transaction per block, so that the head's nonce is always the right one.
        guard let largest, head != lastHead else { return }
        lastHead = head
        node.emit(.cash(devnet.transaction(cashing: largest.cheque, nonce: nonce)))
    }
}
