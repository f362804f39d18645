import StarlingBlocks

/// The forks that count for the fork ID, but whose rules Starling lacks.
enum UnsupportedForks {
    /// Returns a warning for each one that is scheduled.
    static func notes(on config: ChainConfig) -> [String] {
        ChainConfig.unsupportedForks.compactMap { key, path in
            config[keyPath: path].map {
                "\(key) is \($0), but this version lacks that fork's rules: "
                    + ($0 == 0
                        ? "the chain runs without them"
                        : "upgrade Starling before that time, when the node stops building and importing blocks")
            }
        }
    }
}
