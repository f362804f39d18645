import EthNode
import EthService
import KeyValue

// The `node` command stores a validator's highest signed height in the data directory. Further copies, beside the key
// and in `--miner.height-dir`, survive the loss of that directory.
extension SignedHeightFiles {
    /// Opens the files, and decides whether the validator must wait before it signs. Returns nil for other nodes.
    init?(
        _ setup: NodeSetup, _ options: SealingOptions, keyPath: String?, _ store: any KeyValueStore,
        warn: (String) -> Void
    ) throws {
        var places: [Place] = [.dataDirectory(setup.folder)]
        if let directory = options.heightDirectory { places.append(.directory(directory)) }
        if let keyPath, !["-", "/dev/stdin"].contains(keyPath) { places.append(.besideKey(keyPath)) }
        let pending = try PendingOverride(directory: setup.folder).take()
        try self.init(setup.chain, store: store, at: places, resumeAfter: pending ?? options.resumeBlock)
        for path in locked { warn("\(SignedHeightError(locked: path))") }
        for path in ahead {
            warn("\(path) is read-only, so an override lasts only until the next start; after one, delete that file")
        }
        if let keyProblem, options.heightDirectory == nil {
            warn(
                "\(keyProblem), so this validator wouldn't notice the loss of its data directory; "
                    + "set --miner.height-dir to a directory on another volume")
        }
        if let block = options.resumeBlock {
            warn(
                "remove --miner.resume-after \(block) before the next start, or it could fork the chain after a restore"
            )
        }
    }
}
