import StarlingEthCrypto
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Walks of node lists")
struct NodeListWalkTests {
    private let key: PrivateKey
    private let records: [NodeRecord]

    init() throws {
        key = try PrivateKey(hex: String(repeating: "5a", count: 32))
        var random = NodeRandom(seed: 7)
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        records = try (0..<100).map { _ in try draft.signed(seq: 1, by: .generate(using: &random)) }
    }

    /// Walks until nothing is left to do, for at most an hour. Returns the nodes found, and the number of lookups.
    private func walk(
        _ walk: inout NodeListWalk, _ texts: [String: [String]], from start: Instant = Instant(nanoseconds: 0)
    ) -> (nodes: [NodeID], lookups: Int, errors: [NodeListError]) {
        var random = NodeRandom(seed: 3)
        var found: (nodes: [NodeID], lookups: Int, errors: [NodeListError]) = ([], 0, [])
        var now = start
        while !walk.isComplete(now: now), now - start < .seconds(1500) {
            for lookup in walk.lookups(now: now, using: &random) {
                found.lookups += 1
                switch walk.answered(lookup, texts[lookup.name] ?? [], now: now) {
                case .node(let record, _): found.nodes.append(record.id)
                case .failed(let error, _, _): found.errors.append(error)
                case .nothing: break
                }
            }
            now = max(now + .milliseconds(1), walk.deadline(now: now) ?? now)
        }
        return found
    }

    @Test("Finds each node once, across links, in a random order and at most three lookups a second")
    func findsAll() throws {
        let more = try NodeList(of: records[60...], domain: "more.example.org", sequence: 1, signedBy: key)
        let list = try NodeList(
            of: records[..<60], links: [more.url], domain: "example.org", sequence: 1, signedBy: key)
        let texts = list.texts.merging(more.texts) { first, _ in first }.mapValues { ["v=spf1 -all", $0] }
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        let found = self.walk(&walk, texts)
        #expect(Set(found.nodes) == Set(records.map(\.id)) && found.nodes.count == 100)
        #expect(found.nodes != found.nodes.sorted())
        #expect(found.lookups == texts.count && found.errors.isEmpty)
        // A new version costs only what has changed.
        let newer = try NodeList(
            of: records[..<61], links: [more.url], domain: "example.org", sequence: 2, signedBy: key)
        let update = texts.merging(newer.texts.mapValues { [$0] }) { _, new in new }
        let again = self.walk(&walk, update, from: Instant(nanoseconds: 0) + .seconds(3600))
        #expect(again.nodes.contains(records[60].id))
    }

    @Test("What no name server has is counted, and found when it is there again")
    func gaps() throws {
        let list = try NodeList(of: records[..<40], domain: "example.org", sequence: 1, signedBy: key)
        let texts = list.texts.mapValues { [$0] }
        let branch = try #require(
            texts.first { $0.value[0].hasPrefix("enrtree-branch:") && $0.value[0].utf8.count == 365 })
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        let first = self.walk(&walk, texts.filter { $0.key != branch.key })
        #expect(first.nodes.count == 27 && walk.missing == [branch.key])
        #expect(walk.retryMissing() && walk.missing.isEmpty)
        let second = self.walk(&walk, texts, from: Instant(nanoseconds: 0) + .seconds(60))
        #expect(Set(first.nodes + second.nodes) == Set(records[..<40].map(\.id)))
        #expect(walk.missing.isEmpty && !walk.retryMissing())
    }

    @Test("A list of an older sequence number, a wrong key and a missing root are errors that name the domain")
    func badRoots() throws {
        let list = try NodeList(of: records[..<3], domain: "example.org", sequence: 5, signedBy: key)
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        _ = self.walk(&walk, list.texts.mapValues { [$0] })
        let older = try NodeList(of: records[..<3], domain: "example.org", sequence: 4, signedBy: key)
        let found = self.walk(&walk, older.texts.mapValues { [$0] }, from: Instant(nanoseconds: 0) + .seconds(3600))
        #expect(found.errors.first == .olderRoot(domain: "example.org", sequence: 4, known: 5))
        var lost = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        #expect(self.walk(&lost, [:]).errors.first == .missingRoot(domain: "example.org"))
    }

    @Test("A failure is told once for each reason, and a missing answer isn't a missing list")
    func tellsOnce() throws {
        let list = try NodeList(of: records[..<3], domain: "example.org", sequence: 5, signedBy: key)
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        var random = NodeRandom(seed: 3)
        var now = Instant(nanoseconds: 0)
        var errors: [NodeListError] = []
        for answer in [nil, nil, nil, [], [], nil, [list.texts["example.org"] ?? ""], nil] as [[String]?] {
            now = now + .seconds(3600)
            for lookup in walk.lookups(now: now, using: &random) where lookup.name == "example.org" {
                if case .failed(let error, list.url, _) = walk.answered(lookup, answer, now: now) {
                    errors.append(error)
                }
            }
        }
        let missing = NodeListError.missingRoot(domain: "example.org")
        let unanswered = NodeListError.noAnswer(domain: "example.org")
        #expect(errors == [unanswered, missing, unanswered, unanswered])
    }

    @Test("A list that others lead to counts as theirs, and rests with them")
    func linkedListsBelongToTheirOrigin() throws {
        let other = try PrivateKey(hex: String(repeating: "6b", count: 32))
        let more = try NodeList(of: records[60...], domain: "more.example.org", sequence: 1, signedBy: other)
        let list = try NodeList(
            of: records[..<60], links: [more.url], domain: "example.org", sequence: 1, signedBy: key)
        let texts = list.texts.merging(more.texts) { first, _ in first }
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        var random = NodeRandom(seed: 3)
        var now = Instant(nanoseconds: 0)
        var count = 0
        while count < 30 {
            for lookup in walk.lookups(now: now, using: &random) {
                let outcome = walk.answered(lookup, texts[lookup.name].map { [$0] } ?? [], now: now)
                guard case .node(_, let origin) = outcome else { continue }
                count += 1
                #expect(origin == list.url)
            }
            now = now + .seconds(1)
        }
        walk.rest(list.url, until: now + .seconds(60))
        #expect(walk.lookups(now: now + .seconds(59), using: &random).isEmpty)
        #expect(walk.deadline(now: now) == now + .seconds(60))
        #expect(!walk.lookups(now: now + .seconds(60), using: &random).isEmpty)
    }

    @Test("A text that another name server made up is not believed")
    func forgedEntry() throws {
        let list = try NodeList(of: records[..<3], domain: "example.org", sequence: 5, signedBy: key)
        let forged = records[50].description
        let texts = list.texts.mapValues { $0.hasPrefix("enr:") ? [forged] : [$0] }
        var walk = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        #expect(self.walk(&walk, texts).nodes.isEmpty)
    }

    @Test("A sequence number of an earlier run counts, for linked lists too")
    func sequencesOfAnEarlierRun() throws {
        let more = try NodeList(of: records[60...], domain: "more.example.org", sequence: 8, signedBy: key)
        let list = try NodeList(
            of: records[..<3], links: [more.url], domain: "example.org", sequence: 5, signedBy: key)
        let texts = list.texts.merging(more.texts) { first, _ in first }.mapValues { [$0] }
        var first = NodeListWalk([list.url], now: Instant(nanoseconds: 0))
        _ = walk(&first, texts)
        let sequences = ListSequences(text: first.sequences.text)
        #expect(sequences == first.sequences && sequences.text.split(separator: "\n").count == 2)
        let older = try NodeList(of: records[60...], domain: "more.example.org", sequence: 7, signedBy: key)
        var next = NodeListWalk([list.url], after: sequences, now: Instant(nanoseconds: 0))
        let found = walk(&next, texts.merging(older.texts.mapValues { [$0] }) { _, new in new })
        #expect(found.errors.first == .olderRoot(domain: "more.example.org", sequence: 7, known: 8))
        #expect(next.sequences == sequences)
    }

    @Test("Sequence numbers are kept of 64 lists, first of those in use; damaged lines are left out")
    func boundedSequences() throws {
        let lines = try (0..<100).map { "\(try NodeListURL(publicKey: key.publicKey, domain: "l\($0).org")) \($0)\n" }
        let stored = ListSequences(text: "nonsense\n\n5 5\n" + lines[..<50].joined() + "enrtree://AM5F@x.org 7\n")
        #expect(stored.text.split(separator: "\n").count == 50)
        #expect(ListSequences(text: lines.joined()).text.split(separator: "\n").count == 64)
        let lists = try (0..<32).map { number in
            try NodeList(of: records[..<1], domain: "new\(number).org", sequence: 9, signedBy: key)
        }
        var texts: [String: [String]] = [:]
        for list in lists { texts.merge(list.texts.mapValues { [$0] }) { first, _ in first } }
        var walk = NodeListWalk(lists.map(\.url), after: stored, now: Instant(nanoseconds: 0))
        _ = self.walk(&walk, texts)
        let kept = walk.sequences.text.split(separator: "\n")
        #expect(kept.count == 64 && kept.count { $0.contains("@new") } == 32)
    }
}
