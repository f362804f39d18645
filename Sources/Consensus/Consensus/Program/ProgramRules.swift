package import Chain
package import ConsensusPort
import EthCrypto
package import Primitives
import RLP
package import SansIO
package import Storage

/// The rules of a `ProgramConsensus`: a block of a validator has the seals of more than two thirds of the weight, or that of its
/// author alone. All else is for the programs to check before they seal.
package struct ProgramRules: ConsensusRules {
    static let maxContentBytes = 32

    let validators: GenesisValidators
    let needsQuorum: Bool
    /// Begins what is signed of a message. So the signature is none of a header or a transaction (EIP-191), nor of another chain.
    private let domain: [UInt8]

    /// Nil if the genesis is of another consensus.
    init?(_ genesis: Genesis, title: String, needsQuorum: Bool) {
        guard let validators = GenesisValidators(genesis, title: title) else { return nil }
        (self.validators, self.needsQuorum) = (validators, needsQuorum)
        domain =
            [0x19] + "starling/program".utf8 + genesis.header(stateRoot: .zero).hash.bytes
            + withUnsafeBytes(of: genesis.config.chainID.bigEndian) { Array($0) }
    }

    package var period: UInt64? { validators.period }

    func weight(of account: Address) -> UInt64 { validators.accounts.contains(account) ? 1 : 0 }
    var quorum: UInt64 { UInt64(validators.accounts.count) * 2 / 3 + 1 }

    package func author(of header: Header) -> Address { header.beneficiary }

    package func producers(after head: ChainHead, chain: ChainStore) -> BlockProducers? {
        BlockProducers(all: validators.accounts, next: validators.accounts, needed: needsQuorum ? Int(quorum) : 1)
    }

    /// - Complexity: the recovery of a public key for each validator at most.
    package func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard weight(of: header.beneficiary) > 0, let seals = header.bft?.seals,
            seals.count <= (needsQuorum ? validators.accounts.count : 1)
        else { return nil }
        let sealers = header.bftSealers
        let isSealed =
            needsQuorum ? sealers.reduce(0) { $0 + weight(of: $1) } >= quorum : sealers == [header.beneficiary]
        return isSealed ? header.beneficiary : nil
    }

    package func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard let author = plausibleAuthor(of: header, head: parent, chain: chain) else {
            throw .brokenRule(needsQuorum ? .sealedByQuorum : .listedAuthor)
        }
        try checkUnsealed(header, parent: parent, now: now)
        return VerifiedHeader(author: author)
    }

    /// Checks all but the seals.
    func checkUnsealed(_ header: Header, parent: ChainHead, now: Instant) throws(ConsensusError) {
        guard weight(of: header.beneficiary) > 0, header.difficulty == 1, hasForm(header) else {
            throw .brokenRule(.programHeader)
        }
        try HeaderRules.checkNoWithdrawals(header)
        try validators.check(header, parent: parent, now: now)
    }

    private func hasForm(_ header: Header) -> Bool {
        guard let extra = header.bft else { return false }
        return extra.validators == validators.accounts && extra.rlp == header.extraData
            && max(header.number, header.timestamp) <= ProgramJSON.maxInteger
    }

    /// Whether a message may have this header: it is small, has no seals, and a program can read its numbers.
    func isPresentable(_ header: Header) -> Bool {
        hasForm(header) && header.bft.map { $0.seals.isEmpty && $0.round == 0 } ?? false
    }

    func draft(on parent: Hash32, timestamp: UInt64, author: Address, content: [UInt8]) -> BlockDraft {
        var draft = BlockDraft(parent: parent, timestamp: timestamp, author: author, validators: validators.accounts)
        var extra = BFTExtraData(validators: validators.accounts)
        extra.vanity = Hash32(content + repeatElement(0, count: Self.maxContentBytes - content.count)) ?? .zero
        draft.extraData = extra.rlp
        return draft
    }

    static func content(of header: Header) -> [UInt8] { Array(header.bft?.vanity.bytes.prefix { $0 != 0 } ?? []) }

    func seal(_ header: Header, round: UInt64, by key: PrivateKey) throws(ProgramFault) -> Signature {
        guard let digest = header.bftDigest(round: round) else { throw ProgramFault("the block can't be sealed") }
        return key.sign(digest)
    }

    func signer(of seal: Signature, _ header: Header, round: UInt64) -> Address? {
        header.bftDigest(round: round).flatMap { try? seal.recover($0).address }
    }

    /// What the author of a message signs.
    func digest(of statement: ArraySlice<UInt8>, attachments: Hash32) -> Hash32 {
        Keccak256.hash(domain + statement + attachments.bytes)
    }
}

extension HeaderRule {
    static let sealedByQuorum = HeaderRule("validators with more than two thirds of the weight have sealed the block")
    static let programHeader = HeaderRule(
        "the author is a validator, the difficulty is 1, and the extra data is canonical")
}
