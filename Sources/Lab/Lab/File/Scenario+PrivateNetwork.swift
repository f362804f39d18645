package import StarlingAdmission
package import StarlingBlocks
import StarlingEngines
package import StarlingEthCrypto
package import StarlingFaults
package import StarlingPrimitives
import StarlingVirtualNetwork

// The settings of a private network.
extension Scenario {
    /// How nodes admit their peers.
    package enum Admission: String, CaseIterable, Sendable {
        /// Each node lists all nodes.
        case allowlist
        /// `founder` has invited each node.
        case invitations
    }

    /// The key that signs invitations.
    package static let founder: PrivateKey = DevAccounts.key(200)

    package static func invitation(of node: PublicKey, genesis: Hash32) -> Credential? {
        (try? Invitation(of: node.address, network: genesis, expiry: .max, by: founder)).map(Credential.invitation)
    }

    /// Returns the wiring of each node.
    package func wiring(seed: UInt64) throws(Misstatement) -> [Wiring] {
        var wiring = try [Wiring](topology, nodes: nodes, validators: signers, seed: seed)
        if !members.isEmpty, topology == .discovery { members.apply(to: &wiring) }
        return wiring
    }

    /// Whether a node has a validator key: it is a validator at genesis, or a step votes for it.
    package func hasValidatorKey(_ node: Int) -> Bool {
        node < signers || steps.contains { $0.ballot.map { $0.adds && $0.subjects.contains(node) } ?? false }
    }

    /// Applies the settings of the `blocks` section that the drivers' own options lack, and funds the steps' senders.
    package func adjust(_ genesis: inout Genesis) {
        if isGasFree { genesis.config.zeroBaseFee = true }
        if let emptyPeriod {
            genesis.config.sections[QBFT.title]?.numbers["emptyblockperiodseconds"] = UInt64(emptyPeriod)
        }
        if let roundTimeout {
            genesis.config.sections[QBFT.title]?.numbers["requesttimeoutseconds"] = UInt64(roundTimeout)
        }
        if !steps.isEmpty {
            genesis.setAlloc(genesis.alloc + Submitter.allocations(withFaucet: steps.contains(where: \.funds)))
        }
    }
}
