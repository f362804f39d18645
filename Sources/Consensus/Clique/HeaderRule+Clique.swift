public import StarlingConsensusAPI

extension HeaderRule {
    /// EIP-225: the beneficiary and the nonce of a checkpoint are zero.
    public static let checkpointVote = HeaderRule("a checkpoint block must not carry a vote")
    /// EIP-225: `NONCE_AUTH` is a vote to add a signer, `NONCE_DROP` a vote to remove one.
    public static let voteNonce = HeaderRule("the nonce must be all ones or all zeros")
    /// EIP-225: 32 bytes of vanity, 20 bytes per signer, and 65 bytes of seal.
    public static let extraData = HeaderRule(
        "the extra data must hold the vanity, a checkpoint's signer list, and the seal")
    /// EIP-225.
    public static let checkpointSigners = HeaderRule(
        "a checkpoint block must list exactly the current signers, in ascending order")
    /// EIP-225 reserves the field.
    public static let mixHash = HeaderRule("the mix hash must be zero")
    /// Besu's `createemptyblocks`.
    static let transactions = HeaderRule("the block must have transactions, because the genesis forbids empty blocks")
    /// EIP-225.
    public static let noOmmers = HeaderRule("the block must have no ommers")
    /// EIP-225: `DIFF_INTURN` and `DIFF_NOTURN`.
    public static let difficulty = HeaderRule("the difficulty must be 2 for the in-turn signer and 1 for others")
    /// EIP-225: the signer's public key can be recovered from the seal.
    public static let seal = HeaderRule("the seal must be a valid signature")
    /// EIP-225.
    public static let unauthorizedSigner = HeaderRule("the signer must be authorized")
    /// EIP-225: a signer may sign one of `SIGNER_LIMIT` consecutive blocks, half of the signers plus one.
    public static let signedRecently = HeaderRule("the signer must not have signed a recent block")
}
