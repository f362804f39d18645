package import StarlingEthNode
public import StarlingRuntime

extension NodeService {
    /// Lets a waiting validator sign, once, as `starling validators resume` does (docs/guides/recovery.md).
    ///
    /// It forks the chain if a node that isn't connected has later blocks. It has no effect on a validator that doesn't wait.
    ///
    /// - Parameter force: whether to lower the signed height by more than one block although no peer is connected.
    /// - Throws: while a peer has later blocks, in the first seconds after the start, or if the node isn't a running
    ///   validator with a signed height.
    public func resumeSigning(force: Bool = false) async throws(SignedHeightError) {
        let status: SigningStatus
        do { status = try await requestSigning(isForced: force) } catch {
            throw SignedHeightError(description: "\(error)")
        }
        if let refusal = status.outcome.refusal { throw SignedHeightError(description: refusal) }
    }

    package func requestSigning(isForced: Bool) async throws(NodeServiceError) -> SigningStatus {
        try await ask(EthNode.name) { ChainCommand.resumeSigning(isForced: isForced, $0) }
    }
}
