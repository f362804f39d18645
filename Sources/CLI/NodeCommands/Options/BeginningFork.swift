package import ArgumentParser
import StarlingApplications
package import StarlingBlocks
package import StarlingCommandSupport
import StarlingEthNode
import StarlingExecution
package import StarlingGenesis
import StarlingRocksStore
import StarlingStorage

extension Fork {
    /// The help of `--fork`.
    package static func help(_ more: String = "") -> String {
        "Hard fork that is active at genesis: \(namesOfNewChains). Default: \(newest.name)." + more
    }

    package static var completion: CompletionKind { .list(ofNewChains.map(\.name)) }

    /// Parses the value of `--fork`.
    package static func option(_ name: String) throws -> Fork {
        guard name.lowercased() != "amsterdam" else {
            throw ValidationError("use --schedule-fork amsterdam=1s with 'dev', 'cluster' or 'genesis new'")
        }
        guard let fork = Fork(name: name) else { throw ValidationError("use \(namesOfNewChains)") }
        return fork
    }
}

extension NetworkDefinition {
    /// The devnet, with these applications.
    package static func devnet(from fork: Fork, applications: [String]) throws(SetupError) -> NetworkDefinition {
        var network = devnet(from: fork)
        do throws(ApplicationSetupError) {
            try network.genesis.addApplications(applications)
        } catch {
            throw SetupError("\(error)")
        }
        return network
    }
}

extension NetworkOptions {
    /// Returns the devnet at the genesis fork of the stored chain, or at `--fork` if the data directory has no chain.
    package func devnet() throws(SetupError) -> NetworkDefinition {
        let stored = self.fork(ofDevnetAt: folder + "/chain")
        if let stored, let fork, fork != stored {
            throw SetupError(
                "--fork \(fork.name): the chain in \(datadir) was created with \(stored.name); remove --fork, "
                    + "or use another --datadir")
        }
        return try .devnet(from: stored ?? fork ?? .newest, applications: applications.names)
    }

    /// Returns the genesis fork of the devnet chain at a path; nil if there is no chain, or it is another network's.
    private func fork(ofDevnetAt path: String) -> Fork? {
        let folder = ChainFolder(path: path, columns: ChainFormat.columns) { _ in }
        // Read errors are ignored here, and reported when the chain is opened.
        guard (try? folder.isPresent()) == true,
            let store = try? RocksStore.openForReading(path: path, columns: ChainFormat.columns)
        else { return nil }
        defer { store.close() }
        guard let format = try? ChainFormat(of: store), format.number > 0 else { return nil }
        // The first release used another database format, and supported only London.
        guard let hash = try? ChainStore(store).identity()?.genesisHash else { return .london }
        let candidates = Fork.ofNewChains.filter { fork in
            let network = try? NetworkDefinition.devnet(from: fork, applications: applications.names)
            return network.flatMap { try? GenesisState.block(of: $0.genesis).hash } == hash
        }
        let forks = try? StoredForks(store)
        // The forks before London have the same genesis block, so the stored fork schedule decides among them.
        return candidates.last { forks?.matches(NetworkDefinition.devnet(from: $0).genesis.config) ?? true }
            ?? candidates.last
    }
}
