package import StarlingBlocks
import StarlingPrimitives

extension NetworkDefinition {
    /// Overrides the activation times of timestamp forks, and adds a note for each. All nodes of the network must use
    /// the same overrides.
    ///
    /// - Parameter times: each fork's key in genesis files, such as `osakaTime`, with its Unix time in seconds.
    /// - Returns: why this isn't possible, as a clause; nil if it is.
    package mutating func moveForks(_ times: [(key: String, time: UInt64)]) -> String? {
        var (moved, changes) = (genesis, [String]())
        for (key, time) in times {
            guard let fork = ChainConfig.timeForks.first(where: { $0.key == key }) else { return "there is no \(key)" }
            if key.hasPrefix("bpo"), genesis.config.blobSchedule[String(key.dropLast(4))] == nil {
                return "its genesis file has no blobSchedule.\(key.dropLast(4))"
            }
            if key == "shanghaiTime", genesis.config.londonBlock == nil { return "its genesis file has no londonBlock" }
            for (fork, blobs) in Genesis.blobSchedule
            where fork < .osaka && key == "\(fork.name)Time" && moved.config.blobSchedule[fork.name] == nil {
                moved.config.blobSchedule[fork.name] = blobs
                changes.append("the genesis file has no blobSchedule.\(fork.name), so mainnet's applies")
            }
            let before = genesis.config[keyPath: fork.path].map { "has \(key) \($0)" } ?? "has no \(key)"
            changes.append("\(key) is overridden to \(time); the genesis file \(before)")
            moved.config[keyPath: fork.path] = time
        }
        return replaceGenesis(with: moved, changes)
    }

    /// Adopts the forks and blob parameters of a newer genesis file of this network, and adds a note for each changed
    /// fork. Forks that the file omits are kept, because published files often lack some.
    ///
    /// - Returns: why this isn't possible, as a clause; nil if it is.
    package mutating func adoptForks(of newer: Genesis) -> String? {
        guard newer.config.chainID == genesis.config.chainID, newer.alloc == genesis.alloc,
            newer.header(stateRoot: .zero) == genesis.header(stateRoot: .zero)
        else { return "the file has another chain ID or genesis block" }
        var moved = genesis
        var changes: [String] = []
        for fork in ChainConfig.blockForks + ChainConfig.timeForks {
            // Files differ in which of the forks at genesis they list.
            guard let at = newer.config[keyPath: fork.path], at > 0, at != moved.config[keyPath: fork.path] else {
                continue
            }
            moved.config[keyPath: fork.path] = at
            changes.append("\(fork.key) is overridden to \(at) by the newer genesis file")
        }
        moved.config.blobSchedule.merge(newer.config.blobSchedule) { $1 }
        moved.config.depositContractAddress =
            genesis.config.depositContractAddress ?? newer.config.depositContractAddress
        moved.config.amsterdamDraftUntil = newer.config.amsterdamDraftUntil ?? genesis.config.amsterdamDraftUntil
        return replaceGenesis(with: moved, changes)
    }

    private mutating func replaceGenesis(with moved: Genesis, _ changes: [String]) -> String? {
        if let (fork, earlier) = GenesisFile.misplacedFork(moved.config) {
            return "\(earlier.key) must be set, and not be later than \(fork.key)"
        }
        guard moved.header(stateRoot: .zero) == genesis.header(stateRoot: .zero) else {
            return
                "a fork that isn't active at genesis must be scheduled after the genesis timestamp, \(genesis.timestamp)"
        }
        let outdated = UnsupportedForks.notes(on: genesis.config)
        notes = notes.filter { !outdated.contains($0) } + changes + UnsupportedForks.notes(on: moved.config)
        genesis = moved
        expected = expected.map { ExpectedGenesis(genesis: genesis, stateRoot: $0.stateRoot) }
        return nil
    }
}
