import Foundation
import StarlingModels
import Testing

@Suite("Slots of dialed peers under attack")
struct SlotTests {
    private static let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

    @Test(
        "With the budgets of the papers, at least half of the dialed peers are honest",
        arguments: isLong ? SlotScenario.Attack.allCases : [.nodeList])
    func budgets(_ attack: SlotScenario.Attack) {
        for seed in 1...UInt64(Self.isLong ? 100 : 1) {
            var scenario = SlotScenario(attack)
            scenario.seed = seed
            let share = scenario.honestShare()
            #expect(share >= 0.5, "seed \(seed)")
        }
    }

    @Test("An attacker to whom nobody else is left has all slots, and the search finds the limit")
    func search() {
        let budget = SlotBudget.search(.manySubnets, most: 64) { scenario in [scenario.addresses <= 11 ? 0.5 : 0.49] }
        #expect(budget.holds == 10 && budget.fails == 12)
        var scenario = SlotScenario(.nodeList)
        scenario.freeShare = 0
        scenario.duration = .seconds(60)
        #expect(scenario.honestShare() == 0)
    }
}
