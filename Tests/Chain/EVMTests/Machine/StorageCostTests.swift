import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

/// The tables of costs and refunds of SSTORE in EIP-2200 and EIP-3529.
@Suite struct StorageCostTests {
    struct Row: Sendable {
        let code: String
        let original: UInt256
        /// Gas and refund at Istanbul, and at London.
        let istanbul: (UInt64, Int64)
        let london: (UInt64, Int64)

        init(_ code: String, _ original: UInt256, _ istanbul: (UInt64, Int64), _ london: (UInt64, Int64)) {
            (self.code, self.original, self.istanbul, self.london) = (code, original, istanbul, london)
        }
    }

    @Test(arguments: [
        Row("60006000556000600055", 0, (1612, 0), (212, 0)),
        Row("60006000556001600055", 0, (20812, 0), (20112, 0)),
        Row("60016000556000600055", 0, (20812, 19200), (20112, 19900)),
        Row("60016000556002600055", 0, (20812, 0), (20112, 0)),
        Row("60016000556001600055", 0, (20812, 0), (20112, 0)),
        Row("60006000556000600055", 1, (5812, 15000), (3012, 4800)),
        Row("60006000556001600055", 1, (5812, 4200), (3012, 2800)),
        Row("60006000556002600055", 1, (5812, 0), (3012, 0)),
        Row("60026000556000600055", 1, (5812, 15000), (3012, 4800)),
        Row("60026000556003600055", 1, (5812, 0), (3012, 0)),
        Row("60026000556001600055", 1, (5812, 4200), (3012, 2800)),
        Row("60026000556002600055", 1, (5812, 0), (3012, 0)),
        Row("60016000556000600055", 1, (5812, 15000), (3012, 4800)),
        Row("60016000556002600055", 1, (5812, 0), (3012, 0)),
        Row("60016000556001600055", 1, (1612, 0), (212, 0)),
        Row("600160005560006000556001600055", 0, (40818, 19200), (40118, 19900)),
        Row("600060005560016000556000600055", 1, (10818, 19200), (5918, 7600)),
    ])
    func costs(row: Row) throws {
        for (fork, expected) in [(Fork.istanbul, row.istanbul), (.london, row.london)] {
            let run = try TestRun(row.code, at: fork, slots: [0: row.original], isWarm: true)
            #expect(run.gasUsed == expected.0, "\(fork)")
            #expect(run.journal.refund == expected.1, "\(fork)")
        }
    }

    @Test func stipendDoesNotPayForAWrite() throws {
        #expect(try TestRun("6001600055", at: .istanbul, gas: 2306).halt == .outOfGas)
        #expect(try TestRun("6000600055", at: .istanbul, gas: 2307).outcome.ending == .returned)
    }
}
