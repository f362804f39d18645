public import StarlingKeyValue

/// The reason why this node can't use a store for its chain.
public enum ChainIdentityError: Error, Hashable, Sendable {
    /// The store belongs to another chain.
    case otherNetwork(expected: ChainIdentity, found: ChainIdentity)
    /// The database has a different schema version than this release supports.
    case otherSchema(supported: UInt64, found: UInt64)
    case storage(StorageError)
}

extension ChainIdentityError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String {
        switch self {
        case .otherNetwork(let expected, let found):
            "datadir belongs to another network: it holds \(found), but this node is "
                + "configured for \(expected); choose another datadir, or select that network with --network or --genesis"
        case .otherSchema(let supported, let found):
            "datadir was written by another version of Starling in format \(found), "
                + "but this version writes format \(supported): run the version that wrote it, or a later one"
        case .storage(let error): "\(error)"
        }
    }
}
