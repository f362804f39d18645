import Chain
import EthCrypto
import Primitives
import RLP
import SansIO
import Storage

/// What was done to a message.
struct Forgery {
    let number: UInt32
    /// In words.
    let changes: [String]
    let signing: String
    /// Whether it is a block that no validator has signed, so that no node may take it.
    let isUnsigned: Bool
    /// Whether strangers have made the signatures within it, such as those of a certificate.
    let quotesStrangers: Bool

    var text: String { (changes + [signing]).joined(separator: ", ") }
}

/// Makes the messages of a faulty validator from those that it has heard.
struct Forger {
    private let committee: Committee
    private let signatures: TrialSignatures
    /// All forgeries of the trial, by their numbers less one.
    private(set) var made: [Transmission] = []

    init(_ committee: Committee, _ signatures: TrialSignatures) {
        (self.committee, self.signatures) = (committee, signatures)
    }

    /// - Parameters:
    ///   - faulty: sends the forgeries.
    ///   - blocks: recent ones.
    /// - Returns: one forgery, or one from each of many strangers; none if the result is no block that a node would decode.
    mutating func forge(
        _ original: Transmission, _ manner: Fault.Manner, by faulty: Replica, blocks: [ChainHead], random: NodeRandom
    ) -> [Transmission] {
        var alteration = Alteration(committee: committee, blocks: blocks, random: random)
        var (bytes, changes) = (original.bytes, [String]())
        let sender = committee.addresses[original.sender.validator]
        if manner.signer == .faulty || manner.signer == .faultyThroughout, alteration.random.below(2) == 0 {
            bytes = Self.replacingFirst(sender, by: faulty.key.publicKey.address, in: bytes)
        }
        // A node doesn't look at a block that it has.
        if manner.hasOtherBlock, manner.signer != .nobody, let other = Alteration.withOtherBlock(bytes) {
            bytes = other
            changes.append("another block")
        }
        for _ in 0..<manner.alterations {
            let (altered, text) = alteration.apply(to: bytes)
            bytes = altered
            changes.append(text)
        }
        let copies = manner.signer == .strangers && !original.isBlock ? committee.keys.count : 1
        return (0..<copies).compactMap { copy in
            let number = UInt32(made.count + 1)
            let places = signatures.find(in: bytes)
            let signed = sign(bytes, at: places, manner.signer, faulty.key.publicKey, stranger: copy, number)
            let (prefix, item, isRLP) = Item.parts(of: signed)
            guard let forged = original.with(isRLP ? prefix + item.mended.rlp : signed, from: faulty) else {
                return nil
            }
            let isUnsigned =
                switch (original.route, forged.route, manner.signer) {
                case (.block, .block, .strangers): !places.isEmpty
                case (.block(let block), .block(let other), .nobody):
                    block.hash != other.hash && places.allSatisfy { $0.age != nil }
                default: false
                }
            forged.forgery = Forgery(
                number: number, changes: changes, signing: manner.signer.words(faulty.name), isUnsigned: isUnsigned,
                quotesStrangers: manner.signer == .faultyQuotingStrangers && places.count > 1)
            forged.isCopy = original.isCopy
            made.append(forged)
            return forged
        }
    }

    private func sign(
        _ bytes: [UInt8], at places: [(offset: Int, age: Int?)], _ signer: Fault.Signer, _ faulty: PublicKey,
        stranger: Int, _ number: UInt32
    ) -> [UInt8] {
        let newest = places.compactMap(\.age).max()
        var bytes = bytes
        for (index, place) in places.enumerated() {
            let key: PublicKey
            switch signer {
            case .nobody: continue
            // The signature that was made last is that of the whole message. Others are quoted in it.
            case .faulty: if place.age == newest { key = faulty } else { continue }
            case .faultyThroughout: key = faulty
            case .faultyQuotingStrangers where place.age == newest: key = faulty
            case .strangers, .faultyQuotingStrangers:
                // All signatures of a vote are those of its author; a block has the seals of many.
                key = Committee.strangers[(places.count > 2 ? stranger + index : stranger) % Committee.strangers.count]
            }
            let blank = signatures.blank(of: key, forgery: number, place: index).bytes
            bytes.replaceSubrange(place.offset..<place.offset + blank.count, with: blank)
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
