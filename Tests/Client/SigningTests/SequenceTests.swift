import Testing

@Suite("Every sequence of up to three operations on validators")
struct SequenceTests {
    /// With only some of them chosen, the others keep their data. Three of four are a quorum that can fork the chain.
    static let shapes: [Network.Shape] = [
        .init(validators: 1, chosen: 1), .init(validators: 1, chosen: 1, hasHeightDirectory: true),
        .init(validators: 1, chosen: 1, restartsAlways: true),
        .init(validators: 2, chosen: 1), .init(validators: 2, chosen: 2),
        .init(validators: 4, chosen: 1), .init(validators: 4, chosen: 3),
        .init(validators: 1, chosen: 1, startsAlone: true), .init(validators: 1, chosen: 1, isFinalAtOnce: false),
        .init(validators: 2, chosen: 2, isFinalAtOnce: false),
    ]

    @Test(arguments: shapes) func neitherForksNorHalts(_ shape: Network.Shape) throws {
        try Self.check(shape, operations: 3)
    }

    /// Of the sequences that lead to the same state, only one is continued.
    static func check(_ shape: Network.Shape, operations: Int) throws {
        var prefixes: [[Network.Operation]] = [[]]
        var seen: Set<[Network.Run]> = []
        var failures: [String] = []
        var counts = (checked: 0, overridden: 0, undetectable: 0, forked: 0)
        for _ in 1...operations {
            let sequences = prefixes.flatMap { prefix in Network.Operation.allCases.map { prefix + [$0] } }
            prefixes = []
            for sequence in sequences {
                try Scratch.asOrdinaryUser {
                    let network = try Network(shape)
                    for operation in sequence { try network.perform(operation) }
                    guard seen.insert(try network.state).inserted else { return }
                    prefixes.append(sequence)
                    try network.recover()
                    try network.checkRecords()
                    if let problem = Self.problem(of: network, shape, after: sequence) {
                        failures.append("\(problem): \(sequence.map { "\($0)" })")
                    }
                    counts.checked += 1
                    if network.hasNeededOperator { counts.overridden += 1 }
                    if network.wasUndetectable { counts.undetectable += 1 }
                    if network.hasForked { counts.forked += 1 }
                }
            }
        }
        print("\(shape): \(counts)")
        #expect(failures.count == 0, "\(failures.prefix(5))")
        // The exemption must stay the exception, and the model must be able to show a fork and a halt.
        #expect(counts.checked > 1_000 && counts.undetectable < counts.checked / 5)
        let isQuorum = 3 * shape.chosen >= 2 * shape.validators
        if isQuorum, !shape.restartsAlways { #expect(counts.forked > 0 && counts.overridden > 0) }
    }

    private static func problem(of network: Network, _ shape: Network.Shape, after sequence: [Network.Operation])
        -> String?
    {
        if network.hasForked { return network.wasUndetectable ? nil : "fork" }
        if network.hasMissedWrite { return "missed write" }
        if network.hasHalted { return "halt" }
        let keepsData = sequence.allSatisfy {
            [
                .kill, .backUp, .useWrongKey, .moveKeyWithRecord, .moveKeyWithoutRecord, .runWithoutKey, .deployTwice,
                .renameKey,
            ].contains($0)
        }
        let leavesQuorum = shape.validators == 4 && shape.chosen == 1
        return network.hasNeededOperator && (keepsData || leavesQuorum) ? "needless override" : nil
    }
}

@Suite("Every sequence of up to four operations on validators")
struct LongSequenceTests {
    @Test(arguments: SequenceTests.shapes) func neitherForksNorHalts(_ shape: Network.Shape) throws {
        try SequenceTests.check(shape, operations: 4)
    }
}
