import EthNode
import EthService
import Files
import KeyValue

extension SignedHeightFiles {
    /// Opens the files in the data directory, beside the key and in `--miner.height-dir`. Returns nil for other nodes.
    ///
    /// - Throws: if the key would outlive all of its records.
    init?(_ setup: NodeSetup, _ options: SealingOptions, _ store: any KeyValueStore, warn: (String) -> Void) throws {
        let folder = UserPath(setup.folder).resolvingLinks + "/"
        func survives(_ path: String) -> Bool { !(UserPath(path).resolvingLinks + "/").hasPrefix(folder) }
        let source = setup.signerSource
        let isFile = source.map { !["-", "/dev/stdin"].contains($0) && !$0.hasPrefix("/dev/fd/") } ?? false
        let beside = isFile ? source.map { UserPath($0).directory } : nil
        let chosen = options.heightDirectory.map(UserPath.expandingTilde)
        if let chosen, setup.signer != nil { try Folder.make(chosen) }
        let outside = [chosen, beside].compactMap(\.self).first(where: survives)
        if outside == nil, let source, !isFile || survives(source) {
            throw SignedHeightError(unrecorded: "the validator key has no directory outside the data directory")
        }
        let override = try SigningRule.Override.take(from: setup.folder) ?? options.resumeBlock.map { .init(block: $0) }
        try self.init(
            setup.chain, store: store, in: [setup.folder, chosen, outside].compactMap(\.self), optional: beside,
            override: override)
        for file in files where file.copy.access == .locked { warn("\(SignedHeightError(locked: file.path))") }
        for file in files where file.copy.access == .readOnly && record.awaited != .unneeded {
            warn(
                "\(file.path) is read-only, so an override lasts only until the next start; after one, delete that file"
            )
        }
        guard let block = options.resumeBlock else { return }
        warn("remove --miner.resume-after \(block) before the next start, or it could fork the chain after a restore")
    }
}
