import StarlingTesting
import Testing

@testable import starling_calculator

@Suite("Examples/Calculator")
struct CalculatorTests {
    @Test func divisionWorksAndTimesOutInAPartition() throws {
        let simulation = Simulation(seed: 1)
        let client = try simulation.add(calculator())
        let server = try simulation.add(calculator())
        let peer = try simulation.connect(client, to: server)
        #expect(try peer.request(Divide(dividend: 84, divisor: 2)) == 42)

        simulation.setSide(1, of: server)
        simulation.block(from: 0, to: 1)
        #expect(throws: MessageError.timedOut(.seconds(5))) {
            try peer.request(Divide(dividend: 84, divisor: 2), timeout: .seconds(5))
        }
    }

    @Test(arguments: [0, -1]) func anUndefinedQuotientIsRejected(divisor: Int) throws {
        let simulation = Simulation(seed: 1)
        let peer = try simulation.connect(simulation.add(calculator()), to: simulation.add(calculator()))
        #expect(throws: MessageError.rejected("the quotient is undefined")) {
            try peer.request(Divide(dividend: .min, divisor: divisor))
        }
    }
}
