/// The consensus of a cluster. Clique and QBFT are told apart because their quorum rules explain a stall.
enum ConsensusName: Sendable, Equatable, CustomStringConvertible {
    case clique, qbft
    case other(String)

    /// - Parameter title: the value of `--consensus`.
    init(title: String) {
        switch title {
        case "clique": self = .clique
        case "qbft": self = .qbft
        default: self = .other(title)
        }
    }

    var description: String {
        switch self {
        case .clique: "Clique"
        case .qbft: "QBFT"
        case .other(NewGenesis.proofOfStake): "simulated PoS"
        case .other(let title): title
        }
    }

    /// The plural noun for its block producers.
    var producers: String { self == .clique ? "signers" : "validators" }
}
