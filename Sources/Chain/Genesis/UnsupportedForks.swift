import StarlingBlocks

/// The forks that count for the fork ID, but whose rules Starling lacks.
enum UnsupportedForks {
    /// Returns a warning for each one that is scheduled.
    static func notes(on config: ChainConfig) -> [String] {
        [("bogotaTime", config.bogotaTime), ("ubtTime", config.ubtTime)].compactMap { key, time in
            time.map {
                "\(key) is \($0), but this version lacks that fork's rules, and only changes its fork ID then: upgrade "
                    + "Starling before that time, or the node may reject the network's blocks"
            }
        }
    }
}
