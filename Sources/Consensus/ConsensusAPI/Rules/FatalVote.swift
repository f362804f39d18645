public import StarlingPrimitives

/// Detects validator set votes that would halt the chain permanently, because nobody could produce another block or
/// vote again.
///
/// As in other clients, a block with such a vote is valid. But Starling nodes don't cast them.
public enum FatalVote {
    /// Returns why a vote would halt the chain, as a clause; nil if it wouldn't.
    ///
    /// - Parameters:
    ///   - adds: whether the vote is for adding the subject to the producers, or for removing it.
    ///   - producers: the producers of the next block.
    public static func reason(against subject: Address, adds: Bool, producers: [Address]) -> String? {
        if adds {
            // The zero address, and those of precompiled contracts.
            let isReserved = subject.withUnsafeBytes { $0.dropLast(2).allSatisfy { $0 == 0 } }
            return isReserved ? "\(subject) is a reserved address: nobody has the key, so it can't produce blocks" : nil
        }
        return producers == [subject]
            ? "\(subject) is the only validator, so removing it would halt the chain: add another one first" : nil
    }
}
