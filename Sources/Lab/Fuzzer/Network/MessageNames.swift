import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingPrimitives
import StarlingRLP

/// Names any engine's messages, for faults that select a message kind, and for charts.
struct MessageNames {
    private let type: any VersionedMessage.Type
    private let version: UInt64
    private var kinds: [UInt8: String] = [:]

    init<Driver: ConsensusDriver>(_ driver: Driver.Type) {
        (type, version) = (Driver.Message.self, Driver.name.version)
    }

    /// The name of the message's case, or the first word of its description.
    mutating func kind(id: UInt8, _ payload: [UInt8]) -> String {
        if let kind = kinds[id] { return kind }
        if type == PlainMessage.self { return Self.kind(of: payload) }
        let message = try? type.init(id: id, payload: payload[...], version: version)
        let isNamed = message.map { $0 is any CustomStringConvertible || Mirror(reflecting: $0).displayStyle == .enum }
        let word = message.map { "\($0)".prefix { $0.isLetter } } ?? ""
        let kind = isNamed == true && !word.isEmpty ? String(word) : "message\(id)"
        kinds[id] = kind
        return kind
    }

    /// Returns the kind of a message of unknown format: its first word, or else a name for its shape.
    static func kind(of bytes: [UInt8]) -> String {
        let (prefix, item, _) = RLPTree.parts(of: bytes)
        let first = item.children.first
        if let word = word(in: item) { return word }
        // A list of signed fields and their signature, or of other messages.
        if let word = first.flatMap(word) {
            return item.children.contains(where: \.isSignature) ? word : "list-with-" + word
        }
        return prefix.last.map { "message\($0)" }
            ?? (item.isHeader ? "header" : first?.isHeader == true ? "proposal" : "list\(item.children.count)")
    }

    private static func word(in list: RLPTree) -> String? {
        guard !list.isHeader, case .bytes(let bytes)? = list.children.first, (3...24).contains(bytes.count),
            bytes.allSatisfy({ (0x61...0x7a).contains($0 | 0x20) || "/_-".utf8.contains($0) })
        else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Describes a transmission: its kind, its first small numbers, which are usually height and round, and its block.
    func words(for transmission: Transmission) -> String {
        switch transmission.route {
        case .block(let block): return Self.words(for: block.header)
        case .direct(let id):
            if let message = (try? type.init(id: id, payload: transmission.bytes[...], version: version))
                as? any RoundMessage
            {
                let block = Self.header(in: RLPTree.parts(of: transmission.bytes).item).map {
                    " #" + $0.hash.hex.prefix(4)
                }
                return "\(transmission.kind), block \(message.height)\(block ?? ""), round \(message.round)"
            }
        case .topic: break
        }
        let item = RLPTree.parts(of: transmission.bytes).item
        let numbers = item.children.prefix(2).flatMap { $0.isHeader ? [] : $0.children.isEmpty ? [$0] : $0.children }
            .compactMap(\.smallNumber).prefix(2).map(String.init)
        return transmission.kind + (numbers.isEmpty ? "" : " (\(numbers.joined(separator: ", ")))")
            + (Self.header(in: item).map { ", " + Self.words(for: $0) } ?? "")
    }

    /// Describes a block by its number and hash prefix.
    static func words(for header: Header) -> String { "block \(header.number) #\(header.hash.hex.prefix(4))" }

    private static func header(in item: RLPTree) -> Header? {
        item.isHeader ? try? Header(rlp: item.rlp) : item.children.lazy.compactMap(header).first
    }
}
