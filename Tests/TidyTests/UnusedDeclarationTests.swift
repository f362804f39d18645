import Testing

/// What only tests use isn't tested code, but code for tests: either the product takes another path, or nobody needs it.
///
/// A name is looked for as a word, so a declaration whose name another one has too is never found.
@Suite("No declaration is used by tests only")
struct UnusedDeclarationTests {
    /// What tests look at from outside, and why the product doesn't. This list gets shorter only.
    static let exceptions = [
        "EthNode.servedRange": "what peers are told, which the node itself needs in its parts only",
        "PeerBook.candidateCount": "the operator sees candidates by source",
        "PeerBook.pendingSessionCount": "the operator sees no connections that aren't peers",
        "PeerGraph.meanDegree": "checks how graphs are drawn",
        "ChainConfig.withoutTimeForks": "the schedule that older nodes know",
    ]

    /// Called by SwiftNIO, the standard library, or without a name.
    static let witnesses: Set = [
        "CodingKeys", "InboundIn", "InboundOut", "OutboundIn", "OutboundOut", "channelActive", "channelInactive",
        "channelRead", "channelReadComplete", "channelWritabilityChanged", "errorCaught", "handleScheduledCallback",
        "handlerAdded", "handlerRemoved", "userInboundEventTriggered", "flush", "write", "close", "callAsFunction",
        "allKeys", "codingPath", "decodeIfPresent", "encodeIfPresent", "nestedContainer", "nestedUnkeyedContainer",
        "singleValueContainer", "userInfo", "_channelCore", "write0", "flush0", "read0", "localAddress0",
        "remoteAddress0", "register0", "bind0", "connect0", "triggerUserOutboundEvent0", "channelRead0", "errorCaught0",
    ]

    @Test func eachIsUsedBySources() {
        let users = Checkout.sources + Checkout.examples + Checkout.files(in: "Tools")
        var found = Self.unused(in: Checkout.sources, by: users)
        for name in Self.exceptions.keys where found.removeValue(forKey: name) == nil {
            Issue.record("\(name) is used, or gone: no exception", severity: .warning)
        }
        for (name, place) in found.sorted(by: { $0.value < $1.value }) { Issue.record("\(place): \(name)") }
    }

    /// The declarations that aren't public and whose names occur nowhere else, with their places.
    static func unused(in files: [SourceFile], by users: [SourceFile]) -> [String: String] {
        let words = WordCount(users)
        var declared: [String: Int] = [:]
        for file in files {
            for declaration in file.declarations where declaration.kind != "extension" {
                for name in declaration.names { declared[name, default: 0] += 1 }
            }
        }
        var found: [String: String] = [:]
        for file in files {
            for declaration in file.declarations where declaration.access != .public {
                guard !["extension", "init", "subscript"].contains(declaration.kind) else { continue }
                for name in declaration.names where words[name] <= declared[name] ?? 0 {
                    // One letter is a place in a row, which is read as a whole.
                    guard name.utf8.count > 1, SourceFile.isWord(name.utf8.first ?? 0), !witnesses.contains(name) else {
                        continue
                    }
                    found[(file.type(of: declaration).map { "\($0)." } ?? "") + name] =
                        "\(file.path):\(declaration.first + 1)"
                }
            }
        }
        return found
    }

    @Test func commentsAreNoUse() {
        let file = SourceFile(
            """
            struct Counter {
                package var total = 0
                package var half: Int { total / 2 }  // half of it
                package func reset() {}
                public func open() {}
            }

            /// `Counter.half`
            let counter = Counter()
            let text = "\\(counter.reset())"
            """)
        #expect(
            Self.unused(in: [file], by: [file]) == [
                "Counter.half": "Sources/Layer/Module/Text.swift:3", "text": "Sources/Layer/Module/Text.swift:10",
            ])
    }
}
