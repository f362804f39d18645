import Chain
import Primitives

extension NetworkDefinition {
    /// Moves forks that begin by time, whatever the genesis file says; all nodes of the network must do the same. Adds a note for
    /// each.
    ///
    /// - Parameter times: seconds since the Unix epoch by the fork's key in genesis files, such as `osakaTime`.
    /// - Returns: why this isn't possible, as a clause; nil if it is.
    package mutating func moveForks(_ times: [(key: String, time: UInt64)]) -> String? {
        var (moved, changes) = (genesis, [String]())
        for (key, time) in times {
            guard let fork = ChainConfig.timeForks.first(where: { $0.key == key }) else { return "there is no \(key)" }
            if key.hasPrefix("bpo"), genesis.config.blobSchedule[String(key.dropLast(4))] == nil {
                return "its genesis file has no blobSchedule.\(key.dropLast(4))"
            }
            let before = genesis.config[keyPath: fork.path].map { "has \(key) \($0)" } ?? "has no \(key)"
            changes.append("\(key) is overridden to \(time); the genesis file \(before)")
            moved.config[keyPath: fork.path] = time
        }
        if let (fork, earlier) = GenesisFile.misplacedFork(moved.config) {
            return "\(earlier.key) must also be set, and not be later than \(fork.key)"
        }
        guard moved.header(stateRoot: .zero) == genesis.header(stateRoot: .zero) else {
            return
                "a fork that isn't active at genesis must be scheduled after the genesis timestamp, \(genesis.timestamp)"
        }
        genesis = moved
        notes += changes
        expected = expected.map { ExpectedGenesis(genesis: genesis, stateRoot: $0.stateRoot) }
        return nil
    }
}
