import ArgumentParser
import StarlingBlocks
import StarlingCommandSupport
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP

package struct ENRCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "enr", abstract: "Create and decode Ethereum node records (EIP-778).",
        subcommands: [New.self, Decode.self])

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Sign and print an ENR.")

        @Argument(help: "File with the private key of the node, 64 hexadecimal digits.", completion: .file())
        var key: String

        @OptionGroup var endpoint: RecordOptions

        @Option(
            help: ArgumentHelp(
                "Sequence number. A running node signs its own ENR with a much higher one, which supersedes this record.",
                valueName: "number"))
        var seq: UInt64 = 1

        @Option(
            help: ArgumentHelp(
                "Additional key-value pair, with the value as hex-encoded RLP, such as snap=c0. Can be repeated.",
                valueName: "name=rlp"))
        var entry: [String] = []

        func validate() throws { _ = try entries }

        private var entries: [(key: String, value: [UInt8])] {
            get throws {
                try entry.map { text in
                    let parts = text.split(separator: "=", maxSplits: 1)
                    guard parts.count == 2, let value = [UInt8](hex: parts[1]) else {
                        throw ValidationError("--entry \(text): use NAME=RLP, with the RLP in hexadecimal")
                    }
                    return (String(parts[0]), value)
                }
            }
        }

        func run() throws { print(try endpoint.record(seq: seq, entries: entries, by: KeyFile.read(key))) }
    }

    struct Decode: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Verify an ENR and show its content.")

        @Argument(help: "The record as text, 'enr:…'.")
        var record: String

        func run() throws {
            let decoded: NodeRecord
            do {
                decoded = try NodeRecord(text: record)
            } catch {
                throw CleanExit.failure("not a valid record: \(error)")
            }
            print("node id     \(decoded.id.hex)")
            print("seq         \(decoded.seq)")
            print("signature   valid")
            if let contact = NodeContact(decoded) { print("enode       \(contact.enode)") }
            for (key, value) in decoded.pairs { print(Self.line(String(decoding: key, as: UTF8.self), value, decoded)) }
        }

        private static func line(_ key: String, _ value: [UInt8], _ record: NodeRecord) -> String {
            let text =
                switch key {
                case NodeRecord.Key.ip: record.ip.map(\.description)
                case NodeRecord.Key.ip6: record.ip6.map(\.description)
                case NodeRecord.Key.tcp: record.tcp.map(\.description)
                case NodeRecord.Key.udp: record.udp.map(\.description)
                case NodeRecord.Key.tcp6: record.tcp6.map(\.description)
                case NodeRecord.Key.udp6: record.udp6.map(\.description)
                case NodeRecord.Key.id: record.bytes(of: key).map { String(decoding: $0, as: UTF8.self).visible }
                case NodeRecord.Key.eth: record.forkID.map { "fork id \($0)" }
                default: String?.none
                }
            let label = key.visible.padding(to: 12)
            return label + (text ?? "0x" + Hex.encode(value))
        }
    }
}

extension NodeRecord {
    /// The fork id in the `eth` entry, which is a list with the fork id as its first element.
    var forkID: ForkID? {
        guard let entry = ethEntry else { return nil }
        var reader = RLPReader(entry)
        guard var list = try? reader.readList() else { return nil }
        return try? list.read(ForkID.self)
    }
}
