import StarlingCommandSupport
import StarlingEthNode
import StarlingEthRuntime
import StarlingFiles
import StarlingKeyValue

extension SignedHeightFiles {
    /// Opens the files in the data directory, beside the key and in `--miner.height-dir`. Returns nil for other nodes.
    ///
    /// - Throws: if the key would outlive all of its records.
    init?(_ setup: NodeSetup, _ options: SealingOptions, _ store: any KeyValueStore, warn: (String) -> Void) throws {
        let folder = UserPath(setup.folder).resolvingLinks + "/"
        func survives(_ path: String) -> Bool { !(UserPath(path).resolvingLinks + "/").hasPrefix(folder) }
        let beside = setup.signerSource.flatMap(KeyFile.directory)
        let chosen = options.heightDirectory.map(UserPath.expandingTilde)
        if let chosen, setup.signer != nil { try Folder.make(chosen) }
        let outside = [chosen, beside].compactMap(\.self).first(where: survives)
        if outside == nil, let source = setup.signerSource, beside == nil || survives(source) {
            let reason = chosen.map { "\($0) is inside" } ?? "the validator key is in no directory that outlives"
            throw SignedHeightError(unrecorded: reason + " the data directory")
        }
        let pending = try SigningRule.Override.take(from: setup.folder)
        // The devnet owns its key, so a new data directory follows its peers, or starts the chain over.
        let isNewDevnet = setup.signerSource == nil && setup.isNew
        let override = options.resumeBlock.map { .init(block: $0) } ?? pending ?? (isNewDevnet ? .atPeersHead : nil)
        try self.init(
            setup.chain, store: store, in: [setup.folder, chosen, outside].compactMap(\.self), optional: beside,
            override: override)
        for file in files where file.copy.access == .locked { warn("\(SignedHeightError(locked: file.path))") }
        if pending?.isForced == false, record.resumeAfter == nil {
            warn("'validators resume' had no effect; it needs --force")
        }
        guard let block = options.resumeBlock else { return }
        warn("remove --miner.resume-after \(block) before the next start, or it could fork the chain after a restore")
    }
}
