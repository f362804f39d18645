package import StarlingBlocks
package import StarlingDevP2P

/// Why a peer's Status ends the session. The cases are in the order of the checks, which is go-ethereum's.
package enum StatusRefusal: Error, Hashable, Sendable {
    /// The peer's network id, which differs from this node's.
    case wrongNetwork(UInt64)
    /// The version in the peer's Status, which isn't the negotiated one.
    case wrongVersion(UInt64)
    /// The peer has a different genesis block.
    case wrongGenesis
    /// An incompatible fork id (EIP-2124).
    case wrongFork(ForkCompatibility)
    /// An invalid range (eth/69).
    case invalidRange

    /// A stable label for metrics, independent of the wording of `description`.
    package var label: String {
        switch self {
        case .wrongNetwork: "wrongNetwork"
        case .wrongVersion: "wrongVersion"
        case .wrongGenesis: "wrongGenesis"
        case .wrongFork: "wrongFork"
        case .invalidRange: "invalidRange"
        }
    }

    /// The offence to report to the peer book.
    package var offence: Offence {
        switch self {
        case .wrongNetwork, .wrongGenesis, .wrongFork: .wrongFork
        case .wrongVersion, .invalidRange: .protocolBreach
        }
    }
}

extension StatusRefusal: CustomStringConvertible {
    package var description: String {
        switch self {
        case .wrongNetwork(let id): "its network id is \(id), not this node's"
        case .wrongVersion(let version): "its Status message is for eth/\(version), which wasn't negotiated"
        case .wrongGenesis: "it has a different genesis block"
        case .wrongFork(.remoteStale): "its fork id is stale: it lacks a fork that this chain has passed"
        case .wrongFork(.localIncompatibleOrStale), .wrongFork(.compatible):
            "its fork id is incompatible: it is on another chain, or this node lacks a fork"
        case .invalidRange: "its block range is invalid"
        }
    }
}

extension EthStatus {
    /// Checks a peer's Status against this node's own.
    ///
    /// - Parameter forks: the schedule of our chain; `number` and `time` are those of our head.
    /// - Returns: nil if the session may continue.
    package func refusal(
        comparedTo local: EthStatus, forks: ForkSchedule, number: UInt64, time: UInt64
    ) -> StatusRefusal? {
        guard networkID == local.networkID else { return .wrongNetwork(networkID) }
        guard version == local.version else { return .wrongVersion(version) }
        guard genesisHash == local.genesisHash else { return .wrongGenesis }
        let compatibility = forks.validate(remote: forkID, number: number, time: time)
        guard compatibility == .compatible else { return .wrongFork(compatibility) }
        if case .range(let range) = head, !range.isValid { return .invalidRange }
        return nil
    }
}
