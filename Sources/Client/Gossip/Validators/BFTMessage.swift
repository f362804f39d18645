package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
import StarlingPrimitives
package import StarlingRLP

/// The messages of `st.bft/1` (docs/specs/bft-1.md). Each is about one message of the consensus engine.
package struct BFTMessage: CapabilityMessage, Hashable {
    package enum Body: Hashable, Sendable {
        case have
        case getOutline
        case outline(MessageOutline)
        case getTransactions(TransactionIndices)
        case transactions(EncodedList<Transaction>)
        /// The response to a request that the sender can't serve.
        case gone
    }

    package static let reservedIDs: UInt8 = 6

    package let subject: TopicMessageID
    package let body: Body

    package init(_ body: Body, about subject: TopicMessageID) { (self.subject, self.body) = (subject, body) }

    package static func traceName(of id: UInt8) -> String? {
        traceName(of: id, in: ["Have", "GetOutline", "Outline", "GetTransactions", "Transactions", "Gone"])
    }

    package var id: UInt8 {
        switch body {
        case .have: 0
        case .getOutline: 1
        case .outline: 2
        case .getTransactions: 3
        case .transactions: 4
        case .gone: 5
        }
    }

    package var uploadClass: UploadClass {
        switch body {
        case .outline, .transactions: .relay
        case .have, .getOutline, .getTransactions, .gone: .control
        }
    }

    package static func use(of id: UInt8) -> MessageUse { id == 0 ? .gossip : .other }

    package func encode(into writer: inout RLPWriter) {
        writer.list { list in
            list.write(subject.bytes)
            switch body {
            case .have, .getOutline, .gone: break
            case .outline(let outline): list.write(outline)
            case .getTransactions(let indices): list.write(indices.bytes)
            case .transactions(let transactions): list.write(transactions)
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        do throws(RLPError) {
            var reader = RLPReader(ignoringPadding: payload)
            var list = try reader.readList()
            guard let subject = TopicMessageID(try list.readBytes()) else { throw .invalidValue }
            self.init(try Self.readBody(id, from: &list), about: subject)
            try list.expectEnd()
        } catch {
            throw WireError(error)
        }
    }

    private static func readBody(_ id: UInt8, from list: inout RLPReader) throws(RLPError) -> Body {
        switch id {
        case 0: .have
        case 1: .getOutline
        case 2: .outline(try list.read())
        case 3: .getTransactions(try TransactionIndices(bytes: list.readBytes(limit: TransactionIndices.maxBytes)))
        case 4: .transactions(try EncodedList(from: &list, limit: EthLimits.maxBlockTransactions))
        default: .gone
        }
    }
}
