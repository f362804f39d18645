import StarlingJSONText
import Testing

@testable import StarlingEthRPC

@Suite("The table of subscriptions")
struct SubscriptionBookTests {
    @Test func endedSubscriptionsTakeBoundedMemoryAndTheirIDsAreNotReused() throws {
        var book = SubscriptionBook(limits: .init(perConnection: 8))
        var count = 0
        func subscribe(_ subject: Subject, for member: UInt64) throws -> String {
            try book.reserve(subject, nil, bytes: 1, for: member) {
                count += 1
                return "\(count)"
            }
        }
        let shared = try subscribe(.newHeads, for: 2)
        var ids: [String] = []
        for round in 0..<100 {
            for subject in [Subject.newHeads, .logs(.string("\(round)"))] {
                let id = try subscribe(subject, for: 1)
                let hasEnded = book.end(id, of: 1)
                #expect(hasEnded)
                ids.append(id)
            }
        }
        #expect(ids.first == shared && Set(ids).count == 200)
        #expect(try #require(book.members[1]).ordinals.count <= 8)
    }
}
