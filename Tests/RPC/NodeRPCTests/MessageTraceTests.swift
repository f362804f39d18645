import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRLP
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingJSONRPC
@testable import StarlingMonitoring

@Suite("The text and the subjects of message traces")
struct MessageTraceTests {
    private struct Chat: CapabilityMessage {
        static let reservedIDs: UInt8 = 3
        let id: UInt8
        let traceSummary: String?

        static func traceName(of id: UInt8) -> String? { id < 2 ? "Line" : nil }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            guard id == 0 else { throw .unknownMessageID(id) }
            self.id = id
            traceSummary = String(decoding: payload, as: UTF8.self)
        }

        func encode(into writer: inout RLPWriter) {}
    }

    private func list(_ body: (inout RLPWriter) -> Void) -> [UInt8] {
        var writer = RLPWriter()
        writer.list(body)
        return writer.bytes
    }

    @Test func theDefaultSummaryIsTheStructure() {
        let vote = list { list in
            list.write(Array("vote".utf8))
            list.write(UInt64(700))
            list.write([UInt8](repeating: 0xab, count: 32))
        }
        #expect(RLPOutline(vote).text == #"["vote", 700, 0xabababab..(32)]"#)
        #expect(RLPOutline(list { $0.write([2] + vote) }).text == #"[<2 ["vote", 700, 0xabababab..(32)]>]"#)
        #expect(RLPOutline(list { for _ in 1...1000 { $0.write(UInt64(1)) } }).text.hasSuffix("1, +992 more]"))
    }

    @Test func aPeersTextIsEscapedAndShortened() {
        var descriptor = CapabilityDescriptor(
            name: CapabilityName("chat", version: 1), messageCount: 3, limits: .standard)
        descriptor.messageType = Chat.self
        let kinds = MessageKind.all(of: descriptor)
        #expect(kinds.map(\.name) == ["Line", "Line-0x01", "0x02"])
        #expect(TraceView.summary(of: Array("a\u{1b}[2J\n".utf8), as: kinds[0]) == #"a\u{1b}[2J\n"#)
        #expect(TraceView.summary(of: [UInt8](repeating: 65, count: 9000), as: kinds[0]).count == 202)
        #expect(TraceView.summary(of: [0xc1, 5], as: kinds[1]) == "malformed: [5]")
    }

    @Test func damagedAndDeepPayloadsAreSafe() {
        var random = NodeRandom(seed: 1)
        let deep = (1...2000).reduce([0xc0]) { inner, _ in list { $0.writeRaw(inner) } }
        for payload in [deep] + (0..<2000).map({ random.bytes($0 % 40) }) {
            #expect(RLPOutline(payload).text.count < 2 * RLPOutline.maxLength)
            #expect(!TraceSubject.hash(Keccak256.hash([1])).occurs(in: payload))
        }
    }

    @Test func aSubjectIsFoundInEachForm() throws {
        let header = try TestNode().seal().header
        let typed = [2] + list { $0.write([UInt8](repeating: 7, count: 90)) }
        let legacy = Array(typed.dropFirst())
        let forms: [(TraceSubject, [UInt8])] = [
            (.hash(Keccak256.hash(typed)), list { $0.write(typed) }),
            (.hash(Keccak256.hash(legacy)), list { $0.writeRaw(legacy) }),
            (.hash(header.hash), list { $0.write(list { $0.write(header) }) }),
            (.hash(header.hash), list { $0.write(Array(header.hash.bytes.prefix(16))) }),
            (.block(header.number), list { $0.write(header) }),
            (
                .block(header.number),
                list { pair in
                    pair.write(header.hash)
                    pair.write(header.number)
                }
            ),
        ]
        for (subject, payload) in forms {
            #expect(subject.occurs(in: payload))
            #expect(!TraceSubject.hash(Keccak256.hash([1])).occurs(in: payload))
            #expect(!TraceSubject.block(header.number + 1).occurs(in: payload))
        }
    }

    @Test func tracingIsForOperatorsOnly() {
        #expect(RPCMethod.messageTraces.map { $0.isControl && $0.changesNode } == [true, true, true])
    }
}
