package import StarlingDevP2P
package import StarlingRLP

/// The messages of `topics/2` (docs/specs/topics-2.md).
package enum Topics2Message: CapabilityMessage, Hashable {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case subscribe, unsubscribe, credit, push, publish, have, want, gone, lost, ack, part
    }

    package struct Subscription: Hashable, Sendable {
        /// Never reused, so that messages for an earlier subscription can be recognized.
        let number: UInt64
        let topic: Topic
        let ageMilliseconds: UInt32
        /// The age of the sender's session. The receiver compares it with its own to estimate how long the Subscribe
        /// was delayed.
        let sessionMilliseconds: UInt64

        package init(number: UInt64, topic: Topic, ageMilliseconds: UInt32 = 0, sessionMilliseconds: UInt64 = 0) {
            self.number = number
            self.topic = topic
            self.ageMilliseconds = ageMilliseconds
            self.sessionMilliseconds = sessionMilliseconds
        }
    }

    /// An ID with the message's size in Have, or with a number of messages in a loss report.
    package struct Item: Hashable, Sendable {
        let id: TopicMessageID
        let amount: Int

        package init(_ id: TopicMessageID, _ amount: Int) {
            self.id = id
            self.amount = amount
        }
    }

    package enum Body: Hashable, Sendable {
        /// Requests that relayed messages up to this size are sent without an announcement.
        case push(maxBytes: Int)
        case publish([UInt8], isValidated: Bool)
        /// A section of a requested message that has `total` bytes.
        case part(ArraySlice<UInt8>, offset: Int, total: Int, isValidated: Bool)
        case have([Item])
        case want([TopicMessageID])
        /// The response to Want for messages that the sender no longer stores.
        case gone([TopicMessageID])
        /// Reports messages that the sender can't deliver.
        case lost([Item])
        /// Acknowledges the cost of announcements and the number of loss reports that the sender no longer tracks.
        case ack(announced: Int, reports: Int)
    }

    case subscribe([Subscription])
    /// Ends the sender's subscription with this number, and reports what it hasn't delivered.
    case unsubscribe(UInt64, lost: [Item])
    case credit(Int)
    /// A message for the receiver's subscription with this number.
    case topic(UInt64, Body)

    package static let reservedIDs = UInt8(Kind.allCases.count)

    package static func traceName(of id: UInt8) -> String? { traceName(ofCase: Kind(rawValue: id)) }

    package var id: UInt8 { kind.rawValue }

    package var uploadClass: UploadClass { kind == .publish || kind == .part ? .relay : .control }

    /// Unsubscribe must not overtake the parts of a message, which the peer would then discard.
    package var endedStreams: [UInt64] { if case .unsubscribe(let number, _) = self { [number] } else { [] } }

    /// The credit that the message takes.
    var cost: Int {
        switch self {
        case .topic(_, .publish(let bytes, _)): FlowLimits.cost(bytes.count)
        case .topic(_, .part(let bytes, _, _, _)): FlowLimits.cost(bytes.count)
        case .topic(_, .have(let items)), .topic(_, .lost(let items)): items.count * FlowLimits.itemCost
        case .subscribe, .unsubscribe, .credit, .topic: 0
        }
    }

    private var kind: Kind {
        switch self {
        case .subscribe: .subscribe
        case .unsubscribe: .unsubscribe
        case .credit: .credit
        case .topic(_, .push): .push
        case .topic(_, .publish): .publish
        case .topic(_, .part): .part
        case .topic(_, .have): .have
        case .topic(_, .want): .want
        case .topic(_, .gone): .gone
        case .topic(_, .lost): .lost
        case .topic(_, .ack): .ack
        }
    }

    package func encode(into writer: inout RLPWriter) {
        writer.list { list in
            switch self {
            case .subscribe(let subscriptions): list.write(list: subscriptions)
            case .unsubscribe(let number, let items), .topic(let number, .have(let items)),
                .topic(let number, .lost(let items)):
                list.write(number)
                list.write(list: items)
            case .credit(let amount): list.write(UInt32(clamping: amount))
            case .topic(let number, .push(let maxBytes)):
                list.write(number)
                list.write(UInt32(clamping: maxBytes))
            case .topic(let number, .publish(let bytes, let isValidated)):
                list.write(number)
                list.write(bytes)
                list.write(isValidated)
            case .topic(let number, .part(let bytes, let offset, let total, let isValidated)):
                list.write(number)
                list.write(bytes)
                list.write(UInt32(clamping: offset))
                list.write(UInt32(clamping: total))
                list.write(isValidated)
            case .topic(let number, .want(let ids)), .topic(let number, .gone(let ids)):
                list.write(number)
                list.write(list: ids)
            case .topic(let number, .ack(let announced, let reports)):
                list.write(number)
                list.write(UInt32(clamping: announced))
                list.write(UInt32(clamping: reports))
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard let kind = Kind(rawValue: id) else { throw .unknownMessageID(id) }
        do throws(RLPError) {
            var reader = RLPReader(payload)
            var list = try reader.readList()
            self = try Self.read(kind, &list)
            try list.expectEnd()
        } catch {
            throw WireError(error)
        }
    }

    private static func read(_ kind: Kind, _ list: inout RLPReader) throws(RLPError) -> Self {
        let limit = FlowLimits.maxItems
        switch kind {
        case .subscribe: return .subscribe(try list.readList(limit: Topic.maxCount))
        case .unsubscribe: return try .unsubscribe(list.read(), lost: list.readList(limit: limit))
        case .credit: return .credit(try list.readAmount())
        case .push: return try .topic(list.read(), .push(maxBytes: list.readAmount()))
        case .publish:
            return try .topic(
                list.read(),
                .publish(Array(list.readBytes(limit: FlowLimits.maxMessageBytes)), isValidated: list.read()))
        case .part:
            let number = try list.read(UInt64.self)
            let bytes = try list.readBytes(limit: FlowLimits.maxMessageBytes)
            let offset = try list.readAmount()
            let total = try list.readAmount()
            guard offset + bytes.count <= total, total <= FlowLimits.maxMessageBytes else { throw .invalidValue }
            return .topic(number, .part(bytes, offset: offset, total: total, isValidated: try list.read()))
        case .have: return try .topic(list.read(), .have(list.readList(limit: limit)))
        case .want: return try .topic(list.read(), .want(list.readList(limit: limit)))
        case .gone: return try .topic(list.read(), .gone(list.readList(limit: limit)))
        case .lost: return try .topic(list.read(), .lost(list.readList(limit: limit)))
        case .ack: return try .topic(list.read(), .ack(announced: list.readAmount(), reports: list.readAmount()))
        }
    }
}

extension Topics2Message.Subscription: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(number)
            list.write(topic.bytes)
            list.write(ageMilliseconds)
            list.write(sessionMilliseconds)
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        number = try list.read()
        guard let topic = Topic(bytes: try list.readBytes(limit: Topic.maxBytes)) else { throw .invalidValue }
        self.topic = topic
        ageMilliseconds = try list.read()
        sessionMilliseconds = try list.read()
        try list.expectEnd()
    }
}

extension Topics2Message.Item: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(id)
            list.write(UInt32(clamping: amount))
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        id = try list.read()
        amount = try list.readAmount()
        try list.expectEnd()
    }
}

extension RLPReader {
    fileprivate mutating func readAmount() throws(RLPError) -> Int { Int(try read(UInt32.self)) }
}
