import StarlingBlocks
import StarlingPrimitives
public import StarlingStorage

/// A change of the period or the signers that the genesis file schedules: a section `clique@BLOCK` of the config.
struct CliqueTransition: Sendable {
    /// The first block that it applies to.
    let block: UInt64
    let period: UInt64?
    let signers: [Address]?

    /// Returns nil if the section is not a transition.
    init?(name: String, section: ConfigSection) {
        let prefix = "clique@"
        guard name.hasPrefix(prefix), let block = UInt64(name.dropFirst(prefix.count)) else { return nil }
        self.block = block
        period = section["blockperiodseconds"]
        signers = section.others["validators"]?.split(separator: "\"").compactMap { Address(hex: String($0)) }
    }
}

extension CliqueRules {
    public func blockInterval(after head: ChainHead, hasTransactions: Bool) -> UInt64? {
        config.createsEmptyBlocks ? minInterval(after: head) : 0
    }

    /// The minimum seconds between a block and its child.
    func minInterval(after parent: ChainHead) -> UInt64 {
        transitions.last { $0.period != nil && $0.block <= parent.number + 1 }?.period ?? config.period
    }

    /// Replaces the signers if the next block has a transition, and discards the votes and recent signers. The result isn't
    /// stored, because the transition may be added to the genesis file after the snapshot's block was imported.
    func applyTransition(to snapshot: inout CliqueSnapshot) {
        guard let signers = transitions.first(where: { $0.block == snapshot.number + 1 })?.signers else { return }
        snapshot = CliqueSnapshot(number: snapshot.number, hash: snapshot.hash, signers: signers)
    }

    /// Whether a transition after a block makes the address a signer.
    func isScheduled(_ signer: Address, after number: UInt64) -> Bool {
        transitions.contains { $0.block > number && $0.signers?.contains(signer) == true }
    }
}
