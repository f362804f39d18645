import Foundation
import StarlingDevP2P
import StarlingTestVectors
import Testing

@testable import StarlingPeerBook

@Suite("The reputation table's file format")
struct ReputationTableTests {
    private static let page = TestVectors.repository
        .appendingPathComponent("docs/reference/reputation.md")

    @Test("docs/reference/reputation.md matches the table")
    func pageIsUpToDate() throws {
        let table = ReputationTable.standard
        let offences = Offence.allCases.map { offence in
            let rule = table[offence]
            let basis = table.isLapse(offence) ? "judgement (lapse)" : rule.isSubjective ? "judgement" : "fact"
            return "| `\(offence.rawValue)` | \(rule.points) | \(basis) | \(rule.reason) | \(offence.summary) | "
        }
        let merits = Merit.allCases.map { "| `\($0.rawValue)` | \(table[$0]) | " }
        let settings = ReputationSetting.allCases.map { "| `\($0.rawValue)` | \(table[$0]) | \($0.summary) |" }
        let rows = try String(contentsOf: Self.page, encoding: .utf8).split(separator: "\n")
            .drop { $0 != "## Offences" }.prefix { $0 != "## Slot protection" }.filter { $0.hasPrefix("| `") }
        #expect(rows.count == offences.count + merits.count + settings.count)
        for (row, start) in zip(rows, offences + merits + settings) { #expect(row.hasPrefix(start)) }
    }

    @Test("a table round-trips through its text format")
    func roundTrip() throws {
        var table = ReputationTable.standard
        table[.requestTimeout].points = 4
        table[.invalidBlock].isSubjective = false
        table[.firstBlock] = 32
        table[.banAt] = 300
        #expect(try ReputationTable(text: table.description) == table)
        #expect(try ReputationTable(text: "") == .standard)
    }

    @Test("a line changes one entry; comments, blank lines and CR LF are accepted")
    func lines() throws {
        let text = "# mine\r\n\r\n  offence\trequestTimeout 4 fact # why\r\nmerit firstBlock 0\r\nsetting banAt 300"
        var expected = ReputationTable.standard
        expected[.requestTimeout].points = 4
        expected[.requestTimeout].isSubjective = false
        expected[.firstBlock] = 0
        expected[.banAt] = 300
        #expect(try ReputationTable(text: text) == expected)
    }

    @Test(
        "errors give the line number and the expected input",
        arguments: [
            ("# x\noffense spam 1 fact", "line 2: unknown keyword 'offense'; expected offence, merit or setting"),
            (
                "merit firstblock 1",
                "line 1: unknown name 'firstblock'; valid names: firstBlock, firstTransaction, includedTransaction, usefulResponse"
            ),
            ("offence spam 1", "line 1: expected: offence NAME POINTS fact|judgement"),
            ("offence spam 1 maybe", "line 1: 'maybe' is neither fact nor judgement"),
            ("offence spam -1 fact", "line 1: '-1' is not a number from 0 to 100000"),
            ("setting pointSeconds 0", "line 1: '0' is not a number from 1 to 3600"),
            ("setting banAt 99999999999999999999", "line 1: '99999999999999999999' is not a number from 1 to 100000"),
            ("merit firstBlock 1\nmerit firstBlock 2", "line 2: merit firstBlock is set twice"),
            ("setting disconnectAt 201", "disconnectAt must be at most banAt"),
            ("setting readmitAt 100", "readmitAt must be below disconnectAt"),
            ("setting serveAgainAt 50", "serveAgainAt must be below ignoreAt"),
        ])
    func errors(text: String, message: String) {
        let error = #expect(throws: ReputationTableError.self) { try ReputationTable(text: text) }
        #expect(error?.description == message)
    }

    @Test("a book applies a custom table")
    func isUsed() throws {
        let table = try ReputationTable(
            text:
                "offence malformedMessage 10 fact\nsetting disconnectAt 20\nsetting ignoreAt 20\nsetting readmitAt 5\nsetting serveAgainAt 5"
        )
        var rounds = Rounds(table: table)
        let peer = rounds.accept(Node(1))
        #expect(rounds.book.report(.malformedMessage, by: peer.connection, now: rounds.now) == .keep)
        let verdict = rounds.book.report(.malformedMessage, by: peer.connection, now: rounds.now)
        #expect(verdict == .disconnect(.protocolBreach))
    }
}
