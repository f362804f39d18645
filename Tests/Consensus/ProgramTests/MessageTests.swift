import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTrie
import Testing

@testable import StarlingEngines

@Suite("Messages between consensus programs")
struct MessageTests {
    typealias Object = Desk.Object

    /// A message as a faulty validator can make it.
    struct Forgery {
        var statement: ProgramStatement
        var key = Committee.keys[1]
        var quotes: [[UInt8]] = []
        var body: BlockBody?
        /// The quotes that were there when it was signed.
        var signedQuotes: [[UInt8]]?
        var change: (inout Signature) -> Void = { _ in }

        init(_ desk: Desk, stamp: UInt64 = 1) {
            statement = ProgramStatement(
                stamp: stamp, kind: "note", round: 0, data: [], header: desk.head.header, seal: nil)
        }

        private func attachments(_ quotes: [[UInt8]]) -> [UInt8] {
            var writer = RLPWriter()
            writer.list { parts in
                parts.list { list in for quote in quotes { list.write(quote) } }
                parts.write(list: body.map { [$0] } ?? [])
            }
            return writer.bytes
        }

        func bytes(_ rules: ProgramRules) -> [UInt8] {
            let signed = Keccak256.hash(attachments(signedQuotes ?? quotes))
            var signature = key.sign(rules.digest(of: statement.rlp[...], attachments: signed))
            change(&signature)
            var writer = RLPWriter()
            writer.list { list in
                list.write(statement)
                list.write(signature.bytes)
                list.writeRaw(attachments(quotes))
            }
            return writer.bytes
        }
    }

    @Test func theProgramLearnsTheAuthorAndWhatWasQuoted() throws {
        let (first, second, third) = (try Desk(0), try Desk(1), try Desk(2))
        let text = "a\n\"\\\u{2028}😀"
        let note = try second.message(try first.send(["round": 3, "data": ["text": text]]))
        #expect(note["author"] as? String == "\(Committee.accounts[0])" && note["round"] as? Int == 3)
        let message = try third.message(try second.send(["kind": "proof", "quotes": [try #require(note["signed"])]]))
        let quote = try #require((message["quotes"] as? [Object])?.first)
        #expect(message["author"] as? String == "\(Committee.accounts[1])" && message["kind"] as? String == "proof")
        #expect(quote["author"] as? String == "\(Committee.accounts[0])")
        #expect(quote["data"] as? [String: String] == ["text": text])
    }

    @Test func aPeerCannotBreakALine() throws {
        let desk = try Desk()
        var forgery = Forgery(desk)
        forgery.statement.data = Array("[1,\n\"\u{2028}\"\r]".utf8)
        forgery.statement.kind = "\n"
        _ = desk.lines()
        #expect(desk.receive(forgery.bytes(desk.rules)) == .accept)
        #expect(try #require(desk.lines().first).allSatisfy { (0x20..<0x7f).contains($0) })
    }

    @Test func aMessageThatIsSentAgainHasOtherBytes() throws {
        let desk = try Desk()
        #expect(try desk.send([:]) != desk.send([:]))
    }

    @Test func forgeriesNeverReachTheProgram() throws {
        let desk = try Desk()
        let signed = try #require(try desk.message(try Desk(2).send([:]))["signed"] as? String)
        let quote = try #require([UInt8](hex: signed))
        let order = try #require(
            UInt256("115792089237316195423570985008687907852837564279074904382605163141518161494337"))
        let seal = try desk.rules.seal(desk.head.header, round: 0, by: Committee.keys[1])
        var valid = Forgery(desk)
        (valid.statement.seal, valid.quotes) = (seal, [quote])
        valid.body = try desk.chain.body(desk.head.hash)
        let changes: KeyValuePairs<String, (inout Forgery) -> Void> = [
            "a stranger": { ($0.key, $0.statement.seal) = (DevAccounts.signerKey(9), nil) },
            "a high s": {
                $0.change = {
                    ($0.s, $0.recoveryID) = ((order &- UInt256(bigEndian: $0.s)).bigEndian, $0.recoveryID ^ 1)
                }
            },
            "another's seal": { $0.key = Committee.keys[2] },
            "a seal of another round": { $0.statement.round = 1 },
            "a round of 2^53": { ($0.statement.round, $0.statement.seal) = (1 << 53, nil) },
            "a number of 2^53": {
                $0.statement.seal = nil
                $0.statement.header?.number = 1 << 53
            },
            "data that is no JSON": { $0.statement.data = [0x7b] },
            "an infinite number": { $0.statement.data = Array("1e999".utf8) },
            "too much data": { $0.statement.data = Array("\"\(String(repeating: "a", count: 4095))\"".utf8) },
            "another body": { $0.body?.ommers = [Header()] },
            "a quote that was taken out": { ($0.signedQuotes, $0.quotes) = ([quote], []) },
            "a changed quote": { $0.quotes[0][5] ^= 1 },
            "too many quotes": { $0.quotes = Array(repeating: quote, count: 9) },
        ]
        for (name, change) in changes {
            var forgery = valid
            change(&forgery)
            #expect(desk.receive(forgery.bytes(desk.rules)) == .reject, "\(name)")
            #expect(desk.lines().isEmpty, "\(name)")
        }
        var other = Committee.genesis()
        other.config.chainID += 1
        #expect(desk.receive(try Desk(1, genesis: other).send([:])) == .reject, "another chain")
        #expect(desk.receive(valid.bytes(desk.rules)) == .accept)
    }

    @Test(arguments: [500_000, 5_000_000]) func aLargeBodyIsAccepted(bytes: Int) throws {
        let desk = try Desk()
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: 1, gasLimit: 1, to: Address(), value: 1, data: [UInt8](repeating: 0, count: bytes)
        ).signed(by: Committee.keys[1], chainID: 1)
        var message = Forgery(desk)
        message.body = try desk.chain.body(desk.head.hash)
        message.body?.transactions = [transaction]
        message.statement.header?.transactionsRoot = OrderedTrie.root(of: [transaction.encoded])
        let encoded = message.bytes(desk.rules)
        #expect(try desk.message(encoded)["body"] as? Bool == true)
    }

    @Test func aProgramCannotGetItsNodeBlamed() throws {
        let desk = try Desk()
        #expect(try desk.ask(["request": "send", "kind": "a", "quotes": ["0x12"]]).names == ["failed"])
        #expect(desk.published.isEmpty)
    }

    @Test func eachValidatorHasARateThatRepetitionsDoNotUseUp() throws {
        let desk = try Desk()
        func accepted(_ stamps: some Sequence<UInt64>, by validator: Int = 1) -> Int {
            stamps.count { stamp in
                var forgery = Forgery(desk, stamp: stamp)
                forgery.key = Committee.keys[validator]
                return desk.receive(forgery.bytes(desk.rules)) == .accept
            }
        }
        #expect(accepted(repeatElement(1, count: 300)) == 257)
        #expect(accepted(2...300) == 255)
        #expect(accepted([1], by: 2) == 1)
        desk.wait(.seconds(1))
        #expect(accepted(301...400) == 64)
    }

    @Test func aValidatorDisplacesOnlyItsOwnBlocks() throws {
        let (desk, honest, faulty) = (try Desk(0), try Desk(1), try Desk(2))
        var blocks: [String] = []
        for (sender, seconds) in [(honest, UInt64(1))] + (2...10).map({ (faulty, UInt64($0)) }) {
            blocks.append(try sender.build(after: seconds))
            desk.receive(try sender.send(["block": blocks[blocks.count - 1], "body": true]))
        }
        let names = try blocks.prefix(3).flatMap { try desk.ask(["request": "judge", "block": $0]).names }
        #expect(names == ["judged", "failed", "judged"])
    }

    @Test func anAddressedMessageIsRelayedButReachesOnePlugin() throws {
        let (recipient, other) = try (Desk(1), Desk(2))
        let account = "0x" + Committee.accounts[1].hex
        let bytes = try Desk(0).send(["to": account, "data": [1, 2]])
        let message = try recipient.message(bytes)
        #expect(message["to"] as? String == account && message["data"] as? [Int] == [1, 2])
        _ = other.lines()
        #expect(other.receive(bytes) == .accept && other.lines().isEmpty)
    }
}
