import Starling
import Testing

/// The message of the snippet in docs/guides/tracing.md.
private struct Ballot: CapabilityMessage {
    static let reservedIDs: UInt8 = 2
    let id: UInt8
    let round: UInt8

    static func traceName(of id: UInt8) -> String? { id == 0 ? "Vote" : "Timeout" }
    var traceSummary: String? { "round \(round)" }

    init(id: UInt8, payload: ArraySlice<UInt8>) {
        self.id = id
        round = payload.first ?? 0
    }

    func encode(into writer: inout RLPWriter) { writer.write(UInt64(round)) }
}

@Suite("docs/guides/tracing.md")
struct TracingGuideTests {
    /// Through the protocol, as the node calls them: with another signature, the defaults would apply.
    @Test func theSnippetReplacesTheDefaults() {
        let message: any VersionedMessage = Ballot(id: 1, payload: [7])
        #expect(type(of: message).traceName(of: message.id) == "Timeout")
        #expect(message.traceSummary == "round 7")
    }
}
