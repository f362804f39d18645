import ArgumentParser
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingPrimitives

package struct ValidatorsCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "validators",
        abstract: "List the validators of a Clique, QBFT or IBFT 2 chain, and vote on changes.",
        discussion: """
            A validator is added or removed once more than half of the current validators have voted for it, so run the same \
            command against each of their nodes. Each node casts its vote in the blocks that it proposes.

            A vote that endangers the quorum prints a warning. If it could halt the chain and the command runs in a terminal, \
            it asks for confirmation, unless --json is given.

            Voting needs the namespace of the consensus in the node's --http.api, for example --http.api eth,net,admin,qbft.
            """,
        subcommands: [List.self, Add.self, Remove.self, Discard.self, Resume.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the validators of the next block, the vote tally, and this node's pending votes.")

        @OptionGroup var target: RPCTarget

        func run() async throws { try await ValidatorsCommand.show(at: target) }
    }

    struct Add: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(abstract: "Vote to add a validator.")

        @OptionGroup var ballot: Ballot

        func run() async throws { try await ballot.submit(adds: true) }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(abstract: "Vote to remove a validator.")

        @OptionGroup var ballot: Ballot

        func run() async throws { try await ballot.submit(adds: false) }
    }

    struct Discard: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Discard this node's pending vote on an address.")

        @OptionGroup var ballot: Ballot

        func run() async throws { try await ballot.submit(adds: nil) }
    }

    /// The address to vote on, and the node that votes.
    struct Ballot: ParsableArguments {
        @Argument(help: "Address of the validator, as 'key show' prints it.", transform: { try Ballot.parse($0) })
        var address: Address

        @OptionGroup var target: RPCTarget

        private static func parse(_ text: String) throws -> Address {
            guard let address = Address(hex: text) else { throw ValidationError("use 0x and 40 hexadecimal digits") }
            let digits: Substring = text.suffix(40)
            let isMixedCase: Bool = digits.contains(where: \.isUppercase) && digits.contains(where: \.isLowercase)
            guard !isMixedCase || digits == address.checksummed.suffix(40) else {
                throw ValidationError("the EIP-55 checksum doesn't match; check the address for a typo")
            }
            return address
        }

        /// Sets the node's vote, or discards it if `adds` is nil. Then prints the validators and pending votes.
        func submit(adds: Bool?) async throws {
            let (api, validators) = try await VotingAPI.detect(at: target)
            if let adds { try await warn(adds: adds, api, Set(validators.compactMap(VotingAPI.address))) }
            _ = try await target.withClient {
                try await $0.call(adds == nil ? api.discard : api.propose, ["\(address)"], flag: adds)
            }
            try await ValidatorsCommand.show(at: target)
        }

        /// Warns if the vote endangers the quorum, and throws if the user then declines it.
        private func warn(adds: Bool, _ api: VotingAPI, _ validators: Set<Address>) async throws {
            var changes: [Address: Bool] = [:]
            if case .object(let members) = try await target.call(api.pendingVotes).json {
                for member in members {
                    if let address = Address(hex: member.name) { changes[address] = member.value == .bool(true) }
                }
            }
            changes[address] = adds
            let active = try await target.withClient { await api.recentProposers($0, validatorCount: validators.count) }
            let risk = VoteRisk(
                changes: changes, validators: validators, active: active ?? validators, isClique: api.isClique)
            guard let risk else { return }
            try confirm(
                risk.text, question: risk.mayHalt && !target.json ? "Cast the vote?" : nil,
                otherwise: "starling: the vote was not cast")
        }
    }

    private static func show(at target: RPCTarget) async throws {
        let (api, validators): (VotingAPI, [JSON]) = try await VotingAPI.detect(at: target)
        let votes: JSON = try await target.call(api.pendingVotes).json
        let (head, tallies, absent) = try await target.withClient {
            (await api.head($0), await api.tallies($0), await api.absentValidators($0))
        }
        let next = head.map { $0 &+ 1 }
        guard target.json else {
            return print(
                text(
                    api.consensus, validators: validators, absent: absent ?? [], next: next, tallies: tallies,
                    votes: votes))
        }
        let tally: [JSON] = tallies.map { tally in
            [
                "address": .string("\(tally.address)"), "add": .bool(tally.adds),
                "voters": .array(tally.voters.map { .string("\($0)") }),
            ]
        }
        let result: JSON = [
            "consensus": .string(api.consensus), "validators": .array(validators),
            "absent": absent.map { .array($0.map { .string("\($0)") }) } ?? .null,
            "block": next.map { .number("\($0)") } ?? .null, "tally": .array(tally), "pendingVotes": votes,
        ]
        printJSON(String(decoding: result.encoded, as: UTF8.self))
    }

    /// Formats the validators, the tally, and the votes: an object that maps addresses to true (add) or false (remove).
    static func text(
        _ consensus: String, validators: [JSON], absent: [Address], next: UInt64?, tallies: [VotingAPI.Tally],
        votes: JSON
    )
        -> String
    {
        let addresses: [Address] = validators.compactMap { $0.string.flatMap { Address(hex: $0) } }
        var lines: [String] = ["\(addresses.count) \(addresses.count == 1 ? "validator" : "validators") (\(consensus))"]
        lines += addresses.map { "  \($0.checksummed)" + (absent.contains($0) ? "  absent" : "") }
        if let next { lines.append("The next block is \(next).") }
        if !tallies.isEmpty { lines.append("Votes in the chain") }
        for tally in tallies {
            let count = "  \(tally.voters.count) of \(addresses.count / 2 + 1) needed votes"
            lines.append("  " + (tally.adds ? "add" : "remove").padding(to: 8) + tally.address.checksummed + count)
        }
        guard case .object(let members) = votes, !members.isEmpty else {
            return (lines + ["This node has no pending votes."]).joined(separator: "\n")
        }
        lines.append("Pending votes of this node (a change needs \(addresses.count / 2 + 1) of \(addresses.count))")
        for member in members {
            guard let address = Address(hex: member.name) else { continue }
            let adds: Bool = member.value == .bool(true)
            let note: String =
                addresses.contains(address) != adds ? "" : adds ? "  already a validator" : "  not a validator"
            lines.append("  " + (adds ? "add" : "remove").padding(to: 8) + address.checksummed + note)
        }
        return lines.joined(separator: "\n")
    }
}
