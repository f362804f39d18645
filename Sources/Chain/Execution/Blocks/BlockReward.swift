package import Chain
package import Primitives

/// An ommer whose author gets a part of the reward.
package struct Ommer: Hashable, Sendable {
    package var author: Address
    package var number: UInt64

    package init(author: Address, number: UInt64) { (self.author, self.number) = (author, number) }
}

extension WorldState {
    /// Pays the authors of a block and its ommers (Yellow Paper, section 11.3). Only Ethereum's proof of work does so.
    mutating func payRewards(in context: BlockContext, config: ChainConfig) throws(ExecutionError) {
        for reward in context.rewards(config) { try add(reward.wei, to: reward.author) }
    }
}

extension BlockContext {
    /// The reward of the block's author, and then that of each ommer; empty unless the block has Ethereum's proof of work.
    package func rewards(_ config: ChainConfig) -> [(author: Address, wei: UInt256)] {
        guard let ommers else { return [] }
        let reward = BlockReward.wei(at: config.fork(number: number, time: timestamp))
        var rewards = [(author: author, wei: reward &+ part(UInt64(ommers.count), of: 32, reward))]
        for ommer in ommers {
            // The rules allow at most six blocks between them.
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

    /// EIP-649, EIP-1234.
    static func wei(at fork: Fork) -> UInt256 {
        ether &* (fork >= .constantinople ? 2 : fork >= .byzantium ? 3 : 5)
    }
}
