import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@Suite("The events and requests of a consensus program")
struct RequestTests {
    typealias Object = Desk.Object

    @Test func theFirstEventSaysWhoTheValidatorsAre() throws {
        let desk = try Desk(2)
        let started = try #require(try desk.events().first)
        #expect(started["event"] as? String == "started" && started["now"] as? Int == 1_760_000_100_000)
        #expect(started["account"] as? String == "\(Committee.accounts[2])")
        let validators = try #require(started["validators"] as? [Object])
        #expect(validators.map { $0["account"] as? String } == Committee.accounts.map { "\($0)" })
        #expect(started["quorum"] as? Int == 3 && started["record"] is NSNull && started["final"] is NSNull)
        #expect((started["head"] as? Object)?["hash"] as? String == "\(desk.head.hash)")
    }

    @Test func timersRunOutOnceUnlessCancelled() throws {
        let desk = try Desk()
        try desk.ask(
            ["request": "timer", "name": "a", "after": 200], ["request": "timer", "name": "b", "after": 100],
            ["request": "timer", "name": "c", "after": 150], ["request": "timer", "name": "c"])
        desk.wait(.milliseconds(99))
        #expect(try desk.events().isEmpty)
        desk.wait(.seconds(1))
        #expect(try desk.events().map { $0["name"] as? String } == ["b", "a"])
    }

    @Test func aMessageWaitsForTheRecordBeforeIt() throws {
        let desk = try Desk()
        let block = try desk.build()
        desk.answer(
            #"[{"request":"save","record":{"round":7},"blocks":["\#(block)"]},{"request":"send","kind":"vote"}]"#,
            isWorking: false)
        #expect(desk.published.isEmpty)
        desk.work()
        #expect(desk.published.count == 1)

        let next = try Desk(chain: desk.chain)
        let started = try #require(try next.events().first)
        #expect(started["record"] as? [String: Int] == ["round": 7])
        #expect((started["blocks"] as? [Object])?.map { $0["hash"] as? String } == [block])
        #expect(try next.ask(["request": "judge", "block": block]).names == ["judged"])
    }

    @Test func nothingFollowsARecordThatWasNotSaved() throws {
        let desk = try Desk()
        try desk.ask(["request": "save", "blocks": ["\(Hash32.zero)"]], ["request": "send", "kind": "vote"])
        #expect(desk.published.isEmpty && desk.faults.count == 1)
    }

    @Test func theSealsOfAQuorumInOneRoundMakeABlock() throws {
        let desks = try (0..<4).map { try Desk($0) }
        let block = try desks[0].build(content: ["slot": 5])
        let proposal = try desks[0].send(["block": block, "body": true])
        var seals: [Any] = []
        for (desk, round) in zip(desks, [2, 2, 1, 2]) {
            let seen = try desk.message(proposal)["block"] as? Object
            #expect(seen?["content"] as? [String: Int] == ["slot": 5])
            #expect(try desk.ask(["request": "judge", "block": block]).names == ["judged"])
            let vote = try desk.send(["block": block, "seal": true, "round": round])
            seals.append(try #require(try desks[1].message(vote)["seal"]))
        }
        for (chosen, names) in [
            ([0, 1], ["failed"]), ([0, 1, 1], ["failed"]), ([0, 1, 2], ["failed"]), ([0, 1, 3], ["head", "done"]),
        ] {
            let events = try desks[1].ask([
                "request": "commit", "block": block, "round": 2, "seals": chosen.map { seals[$0] },
            ])
            #expect(events.names == names, "\(chosen)")
        }
        let blocks =
            try desks[1].ask(["request": "ancestors", "block": block, "count": 5]).first?["blocks"] as? [Object]
        #expect(blocks?.map { $0["number"] as? Int } == [1, 0])
    }

    /// Validators would seal it, and no node would take it.
    @Test(arguments: [0, 200] as [UInt64])
    func aBlockWithAWrongTimestampIsNotJudgedValid(_ seconds: UInt64) throws {
        let desk = try Desk()
        #expect(try desk.ask(["request": "judge", "block": try desk.build(after: seconds)]).names == ["failed"])
    }

    @Test func theFinalityRequestIsAccepted() throws {
        #expect(try Desk().ask(["request": "finality"]).isEmpty)
    }

    @Test func aFailedRequestEndsNothing() throws {
        let desk = try Desk()
        let events = try desk.ask(
            ["request": "judge", "block": "\(Hash32.zero)"], ["request": "send", "kind": "next"])
        #expect(events.names == ["failed", "message"] && desk.faults.isEmpty)
        #expect(events[0]["error"] as? String == "the block is unknown")
    }

    @Test func mutedEventsAreNotSent() throws {
        let desk = try Desk()
        let events = try desk.ask(
            ["request": "mute", "events": ["failed"]], ["request": "judge", "block": "\(Hash32.zero)"],
            ["request": "send", "kind": "next"])
        #expect(events.names == ["message"])
    }

    @Test(
        arguments: [
            ("", "invalid JSON at byte 0"), ("{}", "must be a list"), ("[1]", "must be an object"),
            (#"[{"request":"vote"}]"#, "unknown request 'vote'"),
            (#"[{"request":"judge","block":"0x12"}]"#, "judge: 'block' must be a block hash"),
            (#"[{"request":"send","kind":"a","rund":1}]"#, "send has no member 'rund'"),
            (#"[{"request":"send","kind":"a","round":-1}]"#, "'round' must be a non-negative integer"),
            (#"[{"request":"send","kind":"a","seal":true}]"#, "need a 'block'"),
            (#"[{"request":"timer","name":"a","after":9007199254740992}]"#, "below 2^53"),
            (String(repeating: "[", count: 100_000), "less nesting"),
            (#"[{"request":"send","kind":"a"},{"request":"crash","text":"KeyError"}]"#, "it has failed: KeyError"),
            (
                "[" + (0...64).map { #"{"request":"timer","name":"\#($0)","after":1}"# }.joined(separator: ",") + "]",
                "64 timers"
            ),
        ].map { Answer(line: $0, fault: $1) })
    func aWrongAnswerEndsTheLife(_ answer: Answer) throws {
        let desk = try Desk()
        desk.answer(answer.line)
        #expect(desk.faults.count == 1 && desk.faults[0].contains(answer.fault), "\(desk.faults)")
        _ = desk.lines()
        #expect(desk.receive(try Desk(1).send([:])) == .accept, "the node still relays")
        #expect(desk.lines().isEmpty && desk.published.isEmpty)
    }

    struct Answer: CustomTestStringConvertible {
        let line: String
        let fault: String
        var testDescription: String { fault }
    }
}
