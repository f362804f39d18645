import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// A description of how a message was forged.
struct Forgery {
    let number: UInt32
    /// Human-readable descriptions of the mutations.
    let changes: [String]
    let signing: String
    /// Whether it is a block that no validator has signed, which every node must reject.
    let isUnsigned: Bool
    /// Whether its embedded signatures, such as those of a certificate, are by non-validators.
    let embedsNonValidators: Bool

    var text: String { (changes + [signing]).joined(separator: ", ") }
}

/// Forges a faulty validator's messages from observed ones.
struct Forger {
    private let committee: Committee
    private let signatures: TrialSignatures
    /// All forgeries of the trial. Forgery n is at index n - 1.
    private(set) var made: [Transmission] = []

    init(_ committee: Committee, _ signatures: TrialSignatures) {
        (self.committee, self.signatures) = (committee, signatures)
    }

    /// - Parameters:
    ///   - faulty: the sender of the forgeries.
    ///   - blocks: recent blocks.
    /// - Returns: one forgery, or one each from several non-validators; none if a mutated block doesn't decode.
    mutating func forge(
        _ original: Transmission, _ options: Fault.ForgeryOptions, by faulty: Replica, blocks: [ChainHead],
        random: NodeRandom
    ) -> [Transmission] {
        var mutator = Mutator(committee: committee, blocks: blocks, random: random)
        var (bytes, changes) = (original.bytes, [String]())
        let sender = committee.addresses[original.sender.validator]
        if options.signer == .faulty || options.signer == .faultyThroughout, mutator.random.below(2) == 0 {
            bytes = Self.replacingFirst(sender, by: faulty.key.publicKey.address, in: bytes)
        }
        // A node ignores a block that it already has.
        if options.hasOtherBlock, options.signer != .nobody, let other = Mutator.withOtherBlock(bytes) {
            bytes = other
            changes.append("another block")
        }
        for _ in 0..<options.mutations {
            let (altered, text) = mutator.apply(to: bytes)
            bytes = altered
            changes.append(text)
        }
        let copies = options.signer == .strangers && !original.isBlock ? committee.keys.count : 1
        return (0..<copies).compactMap { copy in
            let number = UInt32(made.count + 1)
            let locations = signatures.find(in: bytes)
            let signed = sign(bytes, at: locations, options.signer, faulty.key.publicKey, stranger: copy, number)
            let (prefix, item, isRLP) = RLPTree.parts(of: signed)
            guard let forged = original.with(isRLP ? prefix + item.withContentHashes.rlp : signed, from: faulty) else {
                return nil
            }
            let isUnsigned =
                switch (original.route, forged.route, options.signer) {
                case (.block, .block, .strangers): !locations.isEmpty
                case (.block(let block), .block(let other), .nobody):
                    block.hash != other.hash && locations.allSatisfy { $0.age != nil }
                default: false
                }
            forged.forgery = Forgery(
                number: number, changes: changes, signing: options.signer.words(faulty.name), isUnsigned: isUnsigned,
                embedsNonValidators: options.signer == .faultyQuotingStrangers && locations.count > 1)
            forged.isCopy = original.isCopy
            made.append(forged)
            return forged
        }
    }

    private func sign(
        _ bytes: [UInt8], at locations: [(offset: Int, age: Int?)], _ signer: Fault.Signer, _ faulty: PublicKey,
        stranger: Int, _ number: UInt32
    ) -> [UInt8] {
        let newest = locations.compactMap(\.age).max()
        var bytes = bytes
        for (index, location) in locations.enumerated() {
            let key: PublicKey
            switch signer {
            case .nobody: continue
            // The newest signature covers the whole message. The others are embedded in it.
            case .faulty: if location.age == newest { key = faulty } else { continue }
            case .faultyThroughout: key = faulty
            case .faultyQuotingStrangers where location.age == newest: key = faulty
            case .strangers, .faultyQuotingStrangers:
                // All signatures in a vote are its author's, but a block has the seals of many validators.
                key =
                    Committee.nonValidators[
                        (locations.count > 2 ? stranger + index : stranger) % Committee.nonValidators.count]
            }
            let blank = signatures.blank(of: key, forgery: number, position: index).bytes
            bytes.replaceSubrange(location.offset..<location.offset + blank.count, with: blank)
        }
        return bytes
    }

    private static func replacingFirst(_ address: Address, by other: Address, in bytes: [UInt8]) -> [UInt8] {
        let wanted = address.bytes
        guard let start = bytes.indices.first(where: { bytes[$0] == wanted[0] && bytes[$0...].starts(with: wanted) })
        else { return bytes }
        return Array(bytes[..<start]) + other.bytes + bytes[(start + wanted.count)...]
    }
}
