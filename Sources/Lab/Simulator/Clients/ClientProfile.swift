import StarlingEthWire
package import StarlingSansIO

/// How another execution client behaves as a peer. docs/specs/client-profiles.md names the source of each value.
package struct ClientProfile: Sendable {
    /// The representation of a missing block in a response.
    enum MissingBlock: Sendable {
        case endsResponse, omitted, emptyList
    }

    package enum Snap: Sendable {
        case unsupported, emptyResponses, served
    }

    /// The first part of its client ID.
    package let name: String
    /// The newest `eth` version that it offers.
    var newestEth: UInt64 = 71
    package var snap: Snap = .served
    var maxHeaders: Int = 1_024
    var maxBodies: Int = 1_024
    var maxReceipts: Int = 1_024
    var maxResponseBytes: Int = 2 << 20
    /// The size at which a `snap` response ends, if that is below the requested size.
    var maxStateBytes: Int?
    var missingBlock: MissingBlock = .endsResponse
    /// Whether an eth/70 response ends in the block that reaches the size limit, even if none of its receipts fit.
    var cutsReceipts: Bool = false
    /// The largest number of blocks between two BlockRangeUpdate messages.
    var rangeUpdateBlocks: UInt64 = 32
    /// Whether a request for more than `maxHeaders` or `maxReceipts` is an error.
    var refusesLargeRequests: Bool = false
    /// The number of known or refused transactions in a minute above which it throttles a peer.
    var floodLimit: Int?

    package static let geth = ClientProfile(name: "Geth")
    package static let nethermind = ClientProfile(
        name: "Nethermind", maxReceipts: 512, missingBlock: .emptyList, refusesLargeRequests: true, floodLimit: 600)
    package static let besu = ClientProfile(
        name: "besu", snap: .emptyResponses, maxHeaders: 512, maxBodies: 128, maxReceipts: 256,
        maxResponseBytes: 10 << 20, missingBlock: .omitted, cutsReceipts: true)
    package static let reth = ClientProfile(
        name: "reth", newestEth: 69, snap: .unsupported, cutsReceipts: true, rangeUpdateBlocks: 63)
    package static let erigon = ClientProfile(name: "erigon", snap: .unsupported, missingBlock: .omitted)

    package static let all: [ClientProfile] = [geth, nethermind, besu, reth, erigon]

    /// Returns the profile with at most this many items in an `eth` response, and about as many in one of `snap`.
    package func limited(toItems count: Int) -> ClientProfile {
        var profile = self
        profile.maxHeaders = count
        profile.maxBodies = count
        profile.maxReceipts = count
        profile.maxStateBytes = 32 * count
        return profile
    }

    /// Draws a client. One in four is an older release, with a lower version of `eth`.
    package static func draw(from profiles: [ClientProfile] = all, using random: inout NodeRandom) -> ClientProfile {
        var profile = profiles.randomElement(using: &random) ?? geth
        if Int.random(in: 0..<4, using: &random) == 0 {
            let older = EthVersion.allCases.map(\.number).filter { $0 < profile.newestEth }
            profile.newestEth = older.randomElement(using: &random) ?? profile.newestEth
        }
        return profile
    }
}
