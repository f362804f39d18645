package import StarlingBlocks
package import StarlingPrimitives

/// An ommer whose author gets a part of the reward.
package struct Ommer: Hashable, Sendable {
    package var author: Address
    package var number: UInt64

    package init(author: Address, number: UInt64) { (self.author, self.number) = (author, number) }
}

extension WorldState {
    /// Pays the block and ommer rewards (Yellow Paper, section 11.3), which only Ethash blocks have.
    mutating func payRewards(in context: BlockContext, config: ChainConfig) throws(ExecutionError) {
        for reward in context.rewards(config) { try add(reward.wei, to: reward.author) }
    }
}

extension BlockContext {
    /// The reward of the block's author, and then that of each ommer; empty unless this is an Ethash block.
    package func rewards(_ config: ChainConfig) -> [(author: Address, wei: UInt256)] {
        guard let ommers else { return [] }
        let reward = BlockReward.wei(at: config.fork(number: number, time: timestamp))
        var rewards = [(author: author, wei: reward &+ part(UInt64(ommers.count), of: 32, reward))]
        for ommer in ommers {
            // A valid ommer is at most six blocks older than the block that includes it.
            let age = number - min(number, ommer.number)
            rewards.append((ommer.author, part(8 - min(age, 8), of: 8, reward)))
        }
        return rewards
    }

    private func part(_ count: UInt64, of parts: UInt64, _ reward: UInt256) -> UInt256 {
        (reward &* UInt256(count)).dividedBy(UInt256(parts))?.quotient ?? .zero
    }
}

private enum BlockReward {
    private static let ether: UInt256 = 1_000_000_000_000_000_000

    /// The block reward, which EIP-649 and EIP-1234 reduced.
    static func wei(at fork: Fork) -> UInt256 {
        ether &* (fork >= .constantinople ? 2 : fork >= .byzantium ? 3 : 5)
    }
}
