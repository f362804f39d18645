import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

// go-ethereum's and Besu's methods for operators of signers.
extension Clique {
    /// The number of blocks that `clique_status` counts.
    private static let statusBlocks: UInt64 = 64

    public static let methods = [
        ConsensusMethod(
            "clique_propose", ["address", "add"],
            "Votes to add (true) or remove (false) a signer in every block that this node seals.",
            changesNode: true),
        ConsensusMethod("clique_discard", ["address"], "Discards this node's vote on an address.", changesNode: true),
        ConsensusMethod("clique_proposals", "Returns the signer changes that this node is voting for."),
        ConsensusMethod("clique_getSigners", ["block?"], "Returns the authorized signers at a block."),
        ConsensusMethod("clique_getSignersAtHash", ["hash"], "Returns the authorized signers at a block."),
        ConsensusMethod(
            "clique_getSnapshot", ["block?"],
            "Returns the Clique snapshot at a block: signers, recent signers and votes."),
        ConsensusMethod(
            "clique_getSnapshotAtHash", ["hash"],
            "Returns the Clique snapshot at a block: signers, recent signers and votes."),
        ConsensusMethod(
            "clique_status",
            "Returns how many of the last 64 blocks each signer sealed, and the percentage sealed in turn."),
        ConsensusMethod(
            "clique_reorganize", ["number", "hash", "keys"],
            "Replaces a recent block and its descendants with empty ones, signed with these private keys. It is for "
                + "test networks, and a recording stores the keys: see `cluster reorg`.",
            changesNode: true),
    ]

    public mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        do throws(ConsensusCallError) {
            if let value = try answer(call, &node) { node.reply(.success(value), to: call.receiver) }
        } catch {
            node.reply(.failure(error), to: call.receiver)
        }
    }

    /// - Returns: nil if a job responds to the call later.
    private mutating func answer(
        _ call: ConsensusCall, _ node: inout CapabilityContext<Self>
    ) throws(ConsensusCallError) -> ConsensusValue? {
        switch call.method {
        case "clique_propose":
            propose(CliqueProposal(subject: try call.address(0), authorizes: try call.flag(1)), call, &node)
        case "clique_discard":
            commandReceived(.discard(try call.address(0)), &node)
            return .null
        case "clique_reorganize": try beginTwins(call, &node)
        case "clique_proposals":
            return .object(proposals.map { ConsensusValue.Member($0.subject.description, .bool($0.authorizes)) })
        case "clique_status":
            let (rules, head) = (rules, chain.head)
            answer(call, &node) { (chain) throws(ConsensusError) in try Self.status(head, chain, rules) }
        case "clique_getSigners", "clique_getSnapshot":
            let number = try call.blockNumber(0, head: chain.head.number)
            answerSnapshot(call, &node) { (chain) throws(StorageError) in
                try chain.canonicalHash(number).flatMap { (hash) throws(StorageError) in try chain.head(hash) }
            }
        case "clique_getSignersAtHash", "clique_getSnapshotAtHash":
            let hash = try call.hash(0)
            answerSnapshot(call, &node) { (chain) throws(StorageError) in try chain.head(hash) }
        default: throw .failed("the method \(call.method) is unknown")
        }
        return nil
    }

    /// Adds a proposal, unless the vote would halt the chain with the current signers (`FatalVote`).
    private func propose(
        _ proposal: CliqueProposal, _ call: ConsensusCall, _ node: inout CapabilityContext<Self>
    ) {
        let (rules, head, store) = (rules, chain.head, chain.store)
        node.run("read signers") {
            // If the signers can't be read, the check is still repeated before the vote is cast.
            let signers = (try? rules.snapshot(at: head, chain: store))?.signers ?? []
            let obstacle = FatalVote.reason(against: proposal.subject, adds: proposal.authorizes, producers: signers)
            return JobResult(content: .checked(proposal, call, obstacle: obstacle))
        }
    }

    private func answer(
        _ call: ConsensusCall, _ node: inout CapabilityContext<Self>,
        _ read: @escaping @Sendable (ChainStore) throws(ConsensusError) -> ConsensusValue
    ) {
        let store = chain.store
        node.run("read signers") {
            do throws(ConsensusError) {
                return JobResult(content: .answered(call, .success(try read(store))))
            } catch {
                return JobResult(content: .answered(call, .failure(.failed("\(error)"))))
            }
        }
    }

    /// Answers with the snapshot of a block, or with its signers only.
    private func answerSnapshot(
        _ call: ConsensusCall, _ node: inout CapabilityContext<Self>,
        _ block: @escaping @Sendable (ChainStore) throws(StorageError) -> ChainHead?
    ) {
        let rules = rules
        answer(call, &node) { (chain) throws(ConsensusError) in
            let head: ChainHead?
            do throws(StorageError) { head = try block(chain) } catch { throw .storage(error) }
            guard let head else { return .null }
            let snapshot = try rules.snapshot(at: head, chain: chain)
            return call.method.hasPrefix("clique_getSigners")
                ? .list(snapshot.signers.map { .data($0) }) : snapshot.value
        }
    }

    private static func status(
        _ head: ChainHead, _ chain: ChainStore, _ rules: CliqueRules
    ) throws(ConsensusError) -> ConsensusValue {
        let signers = try rules.snapshot(at: head, chain: chain).signers
        var counts = [Address: UInt64](uniqueKeysWithValues: signers.map { ($0, 0) })
        var (inTurn, blocks, header) = (0, UInt64(0), head.header)
        while blocks < statusBlocks, header.number > 0 {
            counts[try rules.author(of: header), default: 0] += 1
            inTurn += rules.isInTurn(header) ? 1 : 0
            blocks += 1
            let parent: Header?
            do throws(StorageError) { parent = try chain.header(header.parentHash) } catch { throw .storage(error) }
            guard let parent else { break }
            header = parent
        }
        let activity = counts.sorted { $0.key < $1.key }.map {
            ConsensusValue.Member("\($0.key)", .number(Double($0.value)))
        }
        return [
            "inturnPercent": .number(blocks == 0 ? 0 : 100 * Double(inTurn) / Double(blocks)),
            "sealingActivity": .object(activity), "numBlocks": .number(Double(blocks)),
        ]
    }
}

extension CliqueSnapshot {
    /// The snapshot in go-ethereum's JSON format.
    fileprivate var value: ConsensusValue {
        var tally: [Address: (adds: Bool, count: Int)] = [:]
        for vote in votes { tally[vote.subject, default: (vote.authorizes, 0)].count += 1 }
        return [
            "number": .number(Double(number)), "hash": .data(hash),
            "signers": .object(signers.map { .init("\($0)", [:]) }),
            "recents": .object(recents.map { .init("\($0.number)", .data($0.signer)) }),
            "votes": .list(
                votes.map {
                    [
                        "signer": .data($0.signer), "block": .number(Double($0.number)), "address": .data($0.subject),
                        "authorize": .bool($0.authorizes),
                    ]
                }),
            "tally": .object(
                tally.sorted { $0.key < $1.key }.map {
                    .init("\($0.key)", ["authorize": .bool($0.value.adds), "votes": .number(Double($0.value.count))])
                }),
        ]
    }
}
