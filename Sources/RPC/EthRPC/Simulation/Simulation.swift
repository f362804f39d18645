import StarlingBlocks
import StarlingJSONRPC

/// Executes `eth_simulateV1` as go-ethereum does: it builds blocks of calls on top of a block's state.
///
/// The blocks have headers, roots and hashes like real ones.
struct Simulation {
    /// The default interval between simulated blocks, in seconds.
    private static let period: UInt64 = 12

    private let request: SimulationRequest
    private var site: CallSite
    /// The gas that all calls together may still use.
    private var gasLeft: UInt64
    private let maxBytes: Int

    /// - Parameter maxBytes: the maximum size of the result.
    init(_ request: SimulationRequest, on site: CallSite, maxBytes: Int) throws(RPCError) {
        try request.checkLimits()
        (self.request, self.site, self.maxBytes) = (request, site, maxBytes)
        self.site.isValidating = request.isValidating
        self.site.limitsExecutionGas = request.isValidating
        gasLeft = site.limits.gasCap == 0 ? .max : site.limits.gasCap
    }

    /// Runs the simulation, and returns the result as JSON text.
    mutating func text() throws(RPCError) -> [UInt8] {
        var parent = site.header
        var text = [UInt8(ascii: "[")]
        for plan in try plans() {
            var block = try SimulatedBlock(plan, after: parent, request, site.config)
            try block.execute(on: &site, gasLeft: &gasLeft, maxBytes: maxBytes - text.count)
            let result = try block.finish(on: &site)
            if text.count > 1 { text.append(UInt8(ascii: ",")) }
            text += result.json.encoded
            guard text.count <= maxBytes else { throw .responseTooLarge }
            parent = result.block.header
        }
        text.append(UInt8(ascii: "]"))
        return text
    }

    /// Returns the blocks with their numbers and timestamps set. Gaps between numbers are filled with empty blocks.
    private func plans() throws(RPCError) -> [SimulationRequest.Block] {
        var plans: [SimulationRequest.Block] = []
        let base = site.header
        var (number, time) = (base.number, base.timestamp)
        for var block in request.blocks {
            let next = block.overrides.number ?? number + 1
            guard next > number else {
                throw RPCError(code: -38020, message: "block numbers must be in order: \(next) <= \(number)")
            }
            guard next - base.number <= SimulationRequest.maxBlocks else {
                throw .tooLargeSimulation("too many blocks")
            }
            while number + 1 < next {
                number += 1
                time = try Self.time(after: time)
                var empty = SimulationRequest.Block()
                (empty.overrides.number, empty.overrides.time) = (number, time)
                plans.append(empty)
            }
            let nextTime = if let given = block.overrides.time { given } else { try Self.time(after: time) }
            guard nextTime > time else {
                throw RPCError(code: -38021, message: "block timestamps must be in order: \(nextTime) <= \(time)")
            }
            (number, time) = (next, nextTime)
            (block.overrides.number, block.overrides.time) = (number, time)
            plans.append(block)
        }
        return plans
    }

    private static func time(after time: UInt64) throws(RPCError) -> UInt64 {
        guard time <= .max - period else {
            throw RPCError(code: -38021, message: "block timestamp overflows: \(time) + \(period)")
        }
        return time + period
    }
}
