import StarlingDevP2P
import StarlingKeyValue
import StarlingRLP
import StarlingSansIO

/// Sends random numbers, and adds those of its peer to a sum in the store, in jobs that race for it.
struct Adder: Capability {
    /// A planted mistake.
    enum Change: String, Codable {
        case trapAtMessage, trapInJob, otherMessage, moreEffects, fewerEffects, otherDeadline, otherRead, fewerReads,
            otherWrite
        /// No mistake: as with another order of a dictionary.
        case readsInAnotherOrder
    }

    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 1
        let id: UInt8 = 0
        let number: UInt8

        init(_ number: UInt8) { self.number = number }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            number = try WireError.decodeList(payload) { (list) throws(RLPError) in try list.read() }
        }

        func encode(into writer: inout RLPWriter) { writer.list { $0.write(number) } }
    }

    /// The new sum; -1 if the store has failed.
    typealias Event = Int

    static let name = CapabilityName("adder", version: 1)
    static let count = 100

    var change: Change?
    var seen = 0

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        for _ in 0..<Self.count {
            node.send(Message(node.random.bytes(1)[0] ^ (change == .otherMessage ? 1 : 0)), to: peer)
        }
        if change == .otherDeadline { node.deadline = node.now + .nanoseconds(1) }
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        seen += 1
        precondition(change != .trapAtMessage || seen < Self.count)
        node.run("add") { [records = node.records, change, seen] in
            do {
                if change == .readsInAnotherOrder { _ = try records.get("other") }
                let old = try records.get(change == .otherRead ? "product" : "sum")?.first
                if change != .readsInAnotherOrder, change != .fewerReads { _ = try records.get("other") }
                // Only with what it has just read.
                precondition(change != .trapInJob || seen < Self.count || old == nil)
                let sum = (old ?? 0) &+ message.number
                try records.put("sum", change == .otherWrite ? [~sum] : [sum])
                return Int(sum)
            } catch {
                return error as? StorageError == .closed ? -2 : -1
            }
        }
    }

    mutating func jobCompleted(_ sum: Int, _ node: inout CapabilityContext<Self>) {
        if change != .fewerEffects { node.emit(sum) }
        if change == .moreEffects { node.emit(sum) }
    }

    mutating func commandReceived(_ command: String, _ node: inout CapabilityContext<Self>) {}
}
