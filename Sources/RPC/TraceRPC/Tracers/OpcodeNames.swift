import StarlingBlocks
import StarlingEVM
import StarlingJSONRPC

/// The JSON text of each opcode's name at one fork.
struct OpcodeNames {
    private let texts: [[UInt8]]

    /// For each fork, the names without and with PREVRANDAO.
    private static let all: [Fork: [OpcodeNames]] = Dictionary(
        uniqueKeysWithValues: Fork.allCases.map { fork in
            let names: [[String]] = [false, true].map { InstructionNames.at(fork, hasRandomness: $0) }
            return (fork, names.map { OpcodeNames(texts: $0.map { JSON.string($0).encoded }) })
        })

    static func at(_ fork: Fork, hasRandomness: Bool) -> OpcodeNames {
        guard let names = all[fork] else { preconditionFailure("a fork that isn't in `allCases`") }
        return names[hasRandomness ? 1 : 0]
    }

    subscript(opcode: UInt8) -> [UInt8] { texts[Int(opcode)] }
}
