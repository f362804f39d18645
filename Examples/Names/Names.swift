import Starling

/// A registry of names. The first to register a name owns it, and only the owner changes its value, gives it away or releases it.
///
/// A transaction is a line of text. The record of a name is its owner's address, then its value.
struct Names: Application {
    let name = "names"

    private enum Action: String {
        case register, update, transfer, release
    }

    /// The pool takes what would work now. What `execute` writes here is dropped.
    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try execute(payload, from: sender, on: &state)
    }

    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        let words = payload.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
        guard words.count >= 2, let action = Action(rawValue: text(words[0])) else {
            throw .refused("write register NAME VALUE, update NAME VALUE, transfer NAME ADDRESS or release NAME")
        }
        let (key, rest) = (words[1], words.count > 2 ? Array(words[2]) : [])
        let record = try self.record(of: key, &state)
        switch (action, record) {
        case (.register, nil): try state.set(sender.bytes + rest, for: key)
        case (.register, let record?): throw .refused("\(text(key)) is taken by \(record.owner)")
        case (_, nil): throw .refused("\(text(key)) isn't registered")
        case (_, let record?) where record.owner != sender: throw .refused("\(text(key)) belongs to \(record.owner)")
        case (.update, _): try state.set(sender.bytes + rest, for: key)
        case (.release, _): try state.set(nil, for: key)
        case (.transfer, let record?):
            guard rest.starts(with: "0x".utf8), let owner = Address(hex: text(rest)) else {
                throw .refused("an address has 40 hexadecimal digits after 0x")
            }
            try state.set(owner.bytes + record.value, for: key)
        }
        // Clients can subscribe to the changes.
        try state.log(topics: [], data: Array(key))
    }

    /// The request is a name; the answer is its owner and its value.
    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        guard let record = try record(of: request[...], &state) else {
            throw .refused("\(text(request)) isn't registered")
        }
        return Array("\(record.owner) ".utf8) + record.value
    }

    private func record(
        of key: ArraySlice<UInt8>, _ state: inout ApplicationState
    ) throws(ApplicationError) -> (owner: Address, value: [UInt8])? {
        let letters = "abcdefghijklmnopqrstuvwxyz0123456789-.".utf8
        guard (1...64).contains(key.count), key.allSatisfy({ letters.contains($0) }) else {
            throw .refused("a name has 1 to 64 of a-z, 0-9, - and .")
        }
        guard let bytes = try state.value(for: key), let owner = Address(bytes.prefix(20)) else { return nil }
        return (owner, Array(bytes.dropFirst(20)))
    }

    private func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}
