import StarlingBlocks
import StarlingConsensusAPI
import StarlingDevP2P
import StarlingStorage

// Drives a `TwinBranch`: jobs draft and seal its blocks, and the chain builds and imports them.
extension Clique {
    mutating func beginTwins(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) throws(ConsensusCallError) {
        guard twins == nil else { throw .failed("another reorganization is in progress") }
        twins = try TwinBranch(call, head: chain.head.number)
        draftTwin(&node)
    }

    mutating func twinProgressed(_ progress: TwinBranch.Progress, _ node: inout CapabilityContext<Self>) {
        twins?.pending = progress
        switch progress {
        case .build(let draft): chain.build(draft)
        case .commit(let block): chain.commit(block)
        case .done: if let call = twins.take()?.call { node.reply(.success(.null), to: call.receiver) }
        case .failed(let why):
            if let call = twins.take()?.call { node.reply(.failure(.failed(why)), to: call.receiver) }
        }
    }

    /// Returns whether the response was for a twin.
    mutating func twinResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) -> Bool {
        guard let branch = twins else { return false }
        switch (response, branch.pending) {
        case (.built(let built, let draft), .build(let wanted)?) where draft == wanted:
            let head = chain.head
            node.run("seal a twin") {
                JobResult(content: .twin(branch.seal(built.block, by: draft.author, head: head)))
            }
        case (.notBuilt(let error, let draft), .build(let wanted)?) where draft == wanted:
            twinProgressed(.failed("\(error)"), &node)
        case (.committed(let block, let error), .commit(let wanted)?) where block.hash == wanted.hash:
            twins?.tip = block
            if let error { twinProgressed(.failed("\(error)"), &node) } else { draftTwin(&node) }
        default: return false
        }
        return true
    }

    private func draftTwin(_ node: inout CapabilityContext<Self>) {
        guard let branch = twins else { return }
        let (store, rules) = (chain.store, rules)
        node.run("draft a twin") { JobResult(content: .twin(branch.next(in: store, rules))) }
    }
}
