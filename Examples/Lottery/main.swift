import Starling

/// Ranks the validators by a hash of the parent block and their address. The first one proposes the next block.
enum Lottery: LeaderElection {
    static let name = CapabilityName("lottery", version: 1)

    static func leaders(after parent: ChainHead, among validators: [Address]) -> [Address] {
        let tickets = validators.map { ($0, Keccak256.hash(parent.hash.bytes + $0.bytes)) }
        return tickets.sorted { $0.1 < $1.1 }.map { $0.0 }
    }
}

// Runs the `starling` CLI with this consensus added.
await StarlingProgram.main(consensus: [LeaderConsensus<Lottery>.self])
