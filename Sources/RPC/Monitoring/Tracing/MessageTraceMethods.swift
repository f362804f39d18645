import StarlingDevP2P
import StarlingEthWire
package import StarlingJSONRPC
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

extension RPCMethod {
    /// These reveal decrypted traffic, so they are disabled by default like the methods that change the node.
    package static let messageTraces: [RPCMethod] = [
        RPCMethod(
            "admin_startTrace", ["filter?"],
            "Starts a message trace, and returns its `id` and the `node` ID. The filter may have lists of `peers`, "
                + "`capabilities` and `messages`.", changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let filter: TraceFilter = try arguments.optional(0, TraceFilter.init(json:)) ?? TraceFilter()
            let node: NodeID = try await context.snapshot().node.contact.id
            let traces: MessageTraces = try await context.node.traces
            do throws(TraceError) {
                return ["id": .quantity(try traces.start(filter)), "node": .string(node.hex)]
            } catch {
                throw error == .tooManyTraces ? .failed("\(error)") : .invalidParameters("\(error)")
            }
        },
        RPCMethod(
            "admin_readTrace", ["id", "follow?"],
            "Returns a trace's next `messages`, the number `lost` and whether `more` wait. `follow` keeps only those "
                + "about a hash, a block number or any `transaction`. A trace ends after 30 seconds without a read.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let id: UInt64 = try arguments.quantity(0)
            let view: TraceView = try arguments.optional(1, TraceView.init(json:)) ?? .all
            let traces: MessageTraces = try await context.node.traces
            return try await context.read(.scan) { (_) throws(RPCError) in
                do throws(TraceError) { return view.json(try traces.read(id)) } catch { throw .failed("\(error)") }
            }
        },
        RPCMethod("admin_stopTrace", ["id"], "Stops a trace. Returns whether it was running.", changesNode: true) {
            (context, arguments) async throws(RPCError) in
            .bool(try await context.node.traces.stop(try arguments.quantity(0)))
        },
    ]
}

extension TraceFilter {
    private static let maxEntries: Int = 64

    fileprivate init(json: JSON) throws(ArgumentError) {
        let object: ObjectReader = try ObjectReader(json, "a filter object")
        try object.allow(["peers", "capabilities", "messages"])
        func texts(_ name: String) throws(ArgumentError) -> [String] {
            let texts: [String] = try object[name]?.list { (value) throws(ArgumentError) in try value.text() } ?? []
            guard texts.count <= Self.maxEntries else { throw .wrongKind("at most \(Self.maxEntries) \(name)") }
            return texts
        }
        self.init()
        peers = try texts("peers")
        capabilities = try texts("capabilities")
        messages = try texts("messages")
    }
}

/// Selects and decodes a batch of a trace, on the reader's thread.
enum TraceView: Sendable {
    case all
    case following(TraceSubject)
    /// The messages about pooled transactions, with their hashes.
    case transactions

    init(json: JSON) throws(ArgumentError) {
        if json == "transaction" {
            self = .transactions
        } else if let text = json.string, text.utf8.count > 20 {
            self = .following(.hash(try json.fixedBytes("common.Hash")))
        } else {
            self = .following(.block(try json.looseQuantity()))
        }
    }

    func json(_ batch: MessageTraces.Batch) -> JSON {
        [
            "messages": .array(batch.messages.compactMap(json)), "lost": .number("\(batch.lost)"),
            "more": .bool(batch.hasMore),
        ]
    }

    private func json(_ message: TracedMessage) -> JSON? {
        let payload: [UInt8] = message.payload
        var members: [JSON.Member] = [
            .init("timeMs", .milliseconds(message.time)), .init("direction", message.isSent ? "out" : "in"),
            .init("peer", .string(message.peer.hex)), .init("capability", .string(message.kind.capability.description)),
            .init("message", .string(message.kind.name)), .init("id", .number("\(message.kind.id)")),
            .init("bytes", .number("\(payload.count)")),
        ]
        var hashes: [Hash32] { ((try? message.kind.decode(payload)) as? EthMessage)?.transactionHashes ?? [] }
        switch self {
        case .all: break
        case .following(let subject):
            // A blob transaction's hash covers only a part of its pooled form.
            if case .hash(let hash) = subject, message.kind.id == EthMessageID.pooledTransactions.rawValue,
                hashes.contains(hash)
            {
                break
            }
            guard subject.occurs(in: payload) else { return nil }
        case .transactions:
            let hashes: [Hash32] = hashes
            guard !hashes.isEmpty else { return nil }
            members.append("transactions", .array(hashes.map { .data($0) }))
        }
        members.append("summary", .string(Self.summary(of: payload, as: message.kind)))
        return .object(members)
    }

    /// Returns a text of bounded length without control characters.
    static func summary(of payload: [UInt8], as kind: MessageKind) -> String {
        let text: String
        do {
            text = try kind.decode(payload)?.traceSummary ?? RLPOutline(payload).text
        } catch {
            text = "malformed: " + RLPOutline(payload).text
        }
        let start: Substring.UnicodeScalarView = text.unicodeScalars.prefix(RLPOutline.maxLength)
        // JSON readers limit runs of combining marks.
        let plain: [Unicode.Scalar] = start.map { $0.properties.isGraphemeExtend ? "?" : $0 }
        return String(String.UnicodeScalarView(plain)).visible + (start.endIndex < text.endIndex ? ".." : "")
    }
}
