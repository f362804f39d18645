import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

// Metrics, commands and JSON-RPC methods.
extension QBFT {
    public typealias Event = QBFTEvent

    public var namedMetrics: [NamedMetric] {
        [
            .gauge("qbft_height", "Number of the block being decided.", Double(chain.head.number + 1)),
            .gauge("qbft_round", "Current round of this node.", Double(agreement?.round ?? 0)),
            .gauge(
                "qbft_highest_round", "Highest round that any validator is known to have reached.",
                Double(agreement?.rounds.compactMap(\.round).max() ?? 0)),
            .gauge("qbft_validators", "Number of validators.", Double(tally.validators.count)),
            .counter("qbft_round_changes_total", "Round changes, summed over all blocks.", history.roundChanges),
            .counter("qbft_offences_total", "Protocol violations by validators.", history.offenceCount),
            .counter(
                "qbft_dropped_messages_total", "Messages dropped because a limit was reached.",
                queue.droppedCount + bounds.refusedCount),
        ] + history.attendance.metrics(round: agreement?.round ?? 0)
    }

    public mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .propose(let vote):
            proposals.removeAll { $0.recipient == vote.recipient }
            proposals.append(vote)
        case .discard(let subject): proposals.removeAll { $0.recipient == subject }
        }
        scheduleFirstRound(&node)
    }

    /// Besu's methods, and `qbft_status`.
    public static let methods = [
        ConsensusMethod(
            "qbft_status",
            "Returns the current height, each validator's round, the counted votes, and any protocol violations by validators."
        ),
        ConsensusMethod(
            "qbft_getValidatorsByBlockNumber", ["block?"], "Returns the validator set of a block."),
        ConsensusMethod("qbft_getValidatorsByBlockHash", ["hash"], "Returns the validator set of a block."),
        ConsensusMethod(
            "qbft_getSignerMetrics", ["from?", "to?"], "Returns the number of blocks that each validator has proposed."),
        ConsensusMethod("qbft_getPendingVotes", "Returns the validator changes that this node is voting for."),
        ConsensusMethod(
            "qbft_proposeValidatorVote", ["address", "add"],
            "Votes to add (true) or remove (false) a validator in every block that this node proposes.",
            changesNode: true),
        ConsensusMethod(
            "qbft_discardValidatorVote", ["address"], "Discards this node's vote on an address.", changesNode: true),
        ConsensusMethod("qbft_getRequestTimeoutSeconds", "Returns the timeout of a block's first round, in seconds."),
    ]

    public mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        do throws(ConsensusCallError) {
            if let value = try respond(to: call, &node) { node.reply(.success(value), to: call.receiver) }
        } catch {
            node.reply(.failure(error), to: call.receiver)
        }
    }

    /// - Returns: nil if a job will reply to the call.
    private mutating func respond(
        to call: ConsensusCall, _ node: inout CapabilityContext<Self>
    ) throws(ConsensusCallError) -> ConsensusValue? {
        switch call.method {
        case "qbft_status": return history.status(height: chain.head.number + 1, agreement, tally)
        case "qbft_getSignerMetrics":
            let metrics = try SignerMetrics(call, head: chain.head.number)
            node.run("count proposals") { [store = chain.store] in
                JobResult(content: .answered(call, metrics.answer(from: store)))
            }
        case "qbft_getPendingVotes":
            return .object(proposals.map { ConsensusValue.Member($0.recipient.description, .bool($0.adds)) })
        case "qbft_getRequestTimeoutSeconds": return .number(Double(settings.requestTimeout))
        case "qbft_proposeValidatorVote":
            let vote = BFTExtraData.Vote(recipient: try call.address(0), adds: try call.flag(1))
            if let why = FatalVote.reason(against: vote.recipient, adds: vote.adds, producers: tally.validators) {
                throw .failed(why)
            }
            commandReceived(.propose(vote), &node)
            return .bool(true)
        case "qbft_discardValidatorVote":
            commandReceived(.discard(try call.address(0)), &node)
            return .bool(true)
        case "qbft_getValidatorsByBlockNumber" where call.arguments.first == .string("pending"):
            replyWithNextValidators(call, &node)
        case "qbft_getValidatorsByBlockNumber":
            let number = try call.blockNumber(0, head: chain.head.number)
            replyWithValidators(call, &node) { (chain) throws(StorageError) in try chain.header(number: number) }
        case "qbft_getValidatorsByBlockHash":
            let hash = try call.hash(0)
            replyWithValidators(call, &node) { (chain) throws(StorageError) in try chain.header(hash) }
        default: throw .failed("the method \(call.method) is unknown")
        }
        return nil
    }

    private func replyWithNextValidators(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        node.run("read the validators") { [rules, head = chain.head, store = chain.store] in
            do throws(ConsensusError) {
                let validators = try rules.validators(after: head, chain: store).all
                return JobResult(content: .answered(call, .success(.list(validators.map { .data($0) }))))
            } catch {
                return JobResult(content: .answered(call, .failure(.failed("\(error)"))))
            }
        }
    }

    /// Replies with the validators that a header lists.
    private func replyWithValidators(
        _ call: ConsensusCall, _ node: inout CapabilityContext<Self>,
        _ read: @escaping @Sendable (ChainStore) throws(StorageError) -> Header?
    ) {
        let store = chain.store
        node.run("read a header") {
            let result: Result<ConsensusValue, ConsensusCallError>
            do throws(StorageError) {
                let validators = try read(store)?.bft?.validators
                result = .success(validators.map { .list($0.map { .data($0) }) } ?? .null)
            } catch {
                result = .failure(.failed("\(error)"))
            }
            return JobResult(content: .answered(call, result))
        }
    }
}

extension VotingHistory {
    /// The result of `qbft_status`.
    fileprivate func status(height: UInt64, _ agreement: HeightAgreement?, _ tally: ValidatorTally) -> ConsensusValue {
        let round = agreement.map(QBFTRound.init)
        let validators: [ConsensusValue] = (round?.validators ?? []).map {
            ["address": .data($0.validator), "round": $0.round.map { .quantity($0) } ?? .null]
        }
        let offences: [ConsensusValue] = self.offences.map {
            [
                "validator": .data($0.validator), "offence": .string("\($0.kind)"), "block": .quantity($0.height),
                "round": .quantity($0.round),
            ]
        }
        let votes: [ConsensusValue] = tally.votes.map {
            ["signer": .data($0.voter), "address": .data($0.subject), "authorize": .bool($0.adds)]
        }
        return [
            "block": .quantity(height), "round": round.map { .quantity($0.round) } ?? .null,
            "proposer": round?.proposer.map { .data($0) } ?? .null,
            "quorum": .quantity(UInt64(round?.quorum ?? 0)), "validators": .list(validators),
            "absent": .list(attendance.absent(round: agreement?.round ?? 0).map { .data($0) }),
            "offences": .list(offences), "votes": .list(votes),
        ]
    }
}
