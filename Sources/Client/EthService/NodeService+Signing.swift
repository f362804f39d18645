import DevP2P
package import EthNode
public import NodeNIO

extension NodeService {
    /// Lets a waiting validator sign, once, as `starling validators resume` does (docs/guides/recovery.md).
    ///
    /// It forks the chain if a node that isn't connected has later blocks. It has no effect on a validator that doesn't wait.
    ///
    /// - Throws: while a peer has later blocks, in the first seconds after the start, or if the node isn't a running
    ///   validator with a signed height.
    public func resumeSigning() async throws(SignedHeightError) {
        let status: SigningStatus
        do { status = try await requestSigning() } catch { throw SignedHeightError(description: "\(error)") }
        if let refusal = status.outcome.refusal { throw SignedHeightError(description: refusal) }
    }

    package func requestSigning() async throws(NodeServiceError) -> SigningStatus {
        try await ask(EthNode.name) { ChainCommand.resumeSigning($0) }
    }
}
