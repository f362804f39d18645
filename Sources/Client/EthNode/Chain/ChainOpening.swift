import StarlingBlocks
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingRLP
import StarlingStorage

/// Opens the chain in a store.
enum ChainOpening {
    /// Returns the genesis and the head of the store's chain. Writes the genesis block into an empty store.
    ///
    /// - Throws: if the store can't be read or has another genesis, if its blocks can't be executed, or if the forks or
    ///   settings up to the head differ from those that the chain was built with.
    static func open(
        _ configuration: EthConfiguration, _ store: ChainStore
    ) throws(NodeError) -> (genesis: Header, head: ChainHead) {
        let (genesis, head) = try openBlocks(configuration, store)
        // With a trusted chain the node downloads the missing bodies, and with snap sync a newer state.
        let canRecover: Bool = configuration.trust != nil || configuration.sync == .snap
        if configuration.executor != nil, !canRecover, try !canExecute(store, to: head) {
            throw .genesis(
                "the chain in the datadir was stored without being executed; start with --sync snap, or use another --datadir"
            )
        }
        let conflict: String?
        do throws(StorageError) {
            conflict = try adoptRules(configuration, store, head: head)
        } catch {
            throw .storage("\(error)")
        }
        if let conflict { throw .genesis(conflict) }
        return (genesis, head)
    }

    /// Stores the forks and settings of the genesis, or returns an error message if they contradict the stored blocks.
    private static func adoptRules(
        _ configuration: EthConfiguration, _ store: ChainStore, head: ChainHead
    ) throws(StorageError) -> String? {
        let config = configuration.genesis.config
        let forks = try StoredForks(store.store)
        let compared = try forks?.omittingHarmlessForks(of: config, head: head.header, store) ?? config
        if let conflict = try forks?.conflict(with: compared, head: head.header, store) { return conflict }
        let stored = try StoredSettings(store.store)
        let settings = StoredSettings(config, rules: configuration.rules)
        let check = SettingsCheck(store: store, head: head.number, rules: configuration.rules, settings: settings)
        if let conflict = try check.conflict(with: stored) { return conflict }
        if forks?.matches(config) != true { try StoredForks.write(config, to: store.store) }
        if stored != settings { try settings.write(to: store.store) }
        return nil
    }

    /// Returns false if the state is behind the head and the next block's body is missing. A store without a state
    /// passes, because its state must come from peers anyway.
    private static func canExecute(_ store: ChainStore, to head: ChainHead) throws(NodeError) -> Bool {
        do throws(StorageError) {
            guard let state = try store.stateHead()?.block, state.number < head.number,
                let next = try store.canonicalHash(state.number + 1)
            else { return true }
            return try store.hasRecord(in: .bodies, number: state.number + 1, hash: next)
        } catch {
            throw .storage("\(error)")
        }
    }

    private static func openBlocks(
        _ configuration: EthConfiguration, _ store: ChainStore
    ) throws(NodeError) -> (genesis: Header, head: ChainHead) {
        do throws(ExecutionError) {
            let genesis = try GenesisState.commit(
                configuration.genesis, into: store, networkID: configuration.networkID)
            do throws(StorageError) {
                guard let head = try store.head() else { throw .malformedRecord(.metadata, key: [], .invalidValue) }
                return (genesis.header, head)
            } catch {
                throw .storage(error)
            }
        } catch {
            throw .storage("\(error)")
        }
    }
}
