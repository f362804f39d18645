import StarlingSansIO
import StarlingVirtualNetwork
import Testing

@testable import StarlingModels

@Suite("Large payloads in the propagation model")
struct PieceTests {
    private func run(_ form: BlockForm, bytes: Int, share: Double) -> Propagation {
        var scenario = PropagationScenario()
        (scenario.nodes, scenario.blocks, scenario.blockBytes) = (100, 2, bytes)
        (scenario.warmUp, scenario.interval) = (.seconds(6), .seconds(4))
        (scenario.form, scenario.pullShare, scenario.piecesShare) = (form, form == .compact ? 1 : 0, share)
        scenario.links.lines = []
        return Propagation.run(.mesh, scenario)
    }

    @Test(arguments: [(BlockForm.compact, 2_000_000), (.whole, 1_000_000)])
    func piecesAreFasterAndOldNodesAreStillReached(form: BlockForm, bytes: Int) throws {
        let results = [0, 0.5, 1].map { run(form, bytes: bytes, share: $0) }
        #expect(results.allSatisfy { $0.reached == 1 })
        #expect(try #require(results[2].delays.quantile(0.95)) < 0.8 * #require(results[0].delays.quantile(0.95)))
    }
}
