import ArgumentParser
import StarlingAdmission
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingNodeCommands
import StarlingPrimitives
import StarlingSansIO

package struct CredentialCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "credential",
        abstract: "Issue, inspect and revoke invitations and stake vouchers for a permissioned network.",
        discussion: """
            A node presents its credential with 'node --credential'. Nodes accept invitations with --founders, and stake \
            vouchers with --stake-per-slot. See docs/guides/permissioning.md.
            """,
        subcommands: [Invite.self, Vouch.self, Inspect.self, Revoke.self, Submit.self])

    struct Invite: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Invite a node, or a key that invites nodes.")

        @OptionGroup var signing: SigningOptions
        @OptionGroup var authority: AuthorityOptions
        @OptionGroup var lifetime: LifetimeOption

        @Option(
            help: ArgumentHelp(
                "Levels of further invitations that the invitee may issue, 0 to \(Invitation.maxDepth).",
                valueName: "levels"))
        var depth: UInt8 = 0

        func validate() throws {
            guard depth <= Invitation.maxDepth else {
                throw ValidationError("--depth must be 0 to \(Invitation.maxDepth)")
            }
        }

        func run() throws {
            try reporting {
                let (key, subject, expiry) = try (signing.signer, signing.address, lifetime.expiry)
                let invitation: Invitation =
                    switch try authority.load(for: key, depth: depth) {
                    case .founder(let network):
                        try Invitation(of: subject, network: network, expiry: expiry, depth: depth, by: key)
                    case .member(let own): try own.inviting(subject, expiry: expiry, depth: depth, by: key)
                    }
                try signing.write(.invitation(invitation))
            }
        }
    }

    struct Vouch: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Let a node use one of the peer slots that an account's balance buys. No funds move.")

        @OptionGroup var signing: SigningOptions
        @OptionGroup var lifetime: LifetimeOption

        @Option(help: AuthorityOptions.genesisHelp, completion: .file())
        var genesis: String

        func run() throws {
            try reporting {
                let network: Hash32 = try GenesisCommand.load(genesis).header.hash
                let voucher: StakeVoucher = try StakeVoucher(
                    for: signing.address, network: network, expiry: lifetime.expiry, by: signing.signer)
                try signing.write(.voucher(voucher))
            }
        }
    }

    struct Inspect: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Verify the signatures of an invitation, stake voucher or revocation, and show its content.")

        @Argument(help: "File to inspect.", completion: .file())
        var file: String

        func run() throws {
            try reporting {
                let fields: CredentialFields = try CredentialFile.read(file, "a credential or a revocation") {
                    (bytes) throws(CredentialError) in
                    do throws(CredentialError) { return CredentialFields(try Revocation(encoded: bytes)) } catch {
                        guard error == .wrongKind else { throw error }
                        return CredentialFields(try Credential(encoded: bytes))
                    }
                }
                print(fields.text)
            }
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Permanently revoke a key, and all invitations that descend from it.",
            discussion: """
                The command sends the revocation to the node at --rpc, which forwards it to all others. With --output it only \
                writes a file, for 'credential submit'. A member can revoke only keys that descend from its own.
                """)

        @OptionGroup var signing: SigningOptions
        @OptionGroup var authority: AuthorityOptions
        @OptionGroup var target: RPCTarget

        func run() async throws {
            let revocation: Revocation = try reporting {
                let (key, subject) = try (signing.signer, signing.address)
                return switch try authority.load(for: key, depth: 0) {
                case .founder(let network): Revocation(of: subject, network: network, by: key)
                case .member(let own): try Revocation(of: subject, by: key, invitation: own)
                }
            }
            guard let path = signing.output else { return try await target.submit(revocation) }
            try reporting { try CredentialFile.write(revocation.encoded, to: path) }
            print(CredentialFields(revocation).text)
        }
    }

    struct Submit: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Send a revocation from a file to a running node.")

        @Argument(help: "File from 'credential revoke --output'.", completion: .file())
        var file: String

        @OptionGroup var target: RPCTarget

        func run() async throws {
            try await target.submit(try reporting { try CredentialFile.read(file, "a revocation", Revocation.init) })
        }
    }

    /// Runs `body`, and turns its error into a message and exit status 1.
    private static func reporting<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let status as ExitCode { throw status } catch {
            throw CleanExit.failure("credential: \(error)")
        }
    }
}

extension RPCTarget {
    fileprivate func submit(_ revocation: Revocation) async throws {
        _ = try await call("starling_submitRevocation", ["0x" + Hex.encode(revocation.encoded)])
        let subject: String = revocation.subject.checksummed
        if json { return printJSON("{\"revoked\":\"\(subject)\"}") }
        print("Revoked \(subject). The node at \(endpoint.name) forwards the revocation to its peers.")
    }
}

extension SigningOptions {
    /// Writes a credential. If it goes to a file, standard output shows its content.
    fileprivate func write(_ credential: Credential) throws {
        try CredentialFile.write(credential.encoded, to: output)
        if output != nil { print(CredentialFields(credential).text) }
    }
}

/// The content of a credential or a revocation, as labelled lines.
private struct CredentialFields {
    private var rows: [(label: String, value: String)]

    init(_ credential: Credential) {
        switch credential {
        case .custom(let bytes): rows = [("kind", "custom, \(bytes.count) bytes")]
        case .voucher(let voucher):
            rows = [("kind", "stake voucher"), ("network", "\(voucher.network)")]
            rows += [("account", voucher.account.checksummed), ("holder", voucher.holder.checksummed)]
            rows.append(Self.row(expiry: voucher.expiry))
        case .invitation(let invitation):
            rows = [("kind", "invitation"), ("network", "\(invitation.network)")]
            rows += [("founder", invitation.founder.checksummed), ("sponsor", invitation.sponsor.checksummed)]
            rows += invitation.links.dropFirst().dropLast().map { ("inviter", $0.invitee.checksummed) }
            rows += [("holder", invitation.holder.checksummed), ("depth", "\(invitation.links.last?.depth ?? 0)")]
            rows.append(Self.row(expiry: invitation.expiry))
        }
    }

    init(_ revocation: Revocation) {
        rows = [("kind", "revocation"), ("network", "\(revocation.network)")]
        rows += [("issuer", revocation.issuer.checksummed), ("revoked", revocation.subject.checksummed)]
    }

    private static func row(expiry: UInt64) -> (String, String) {
        (expiry > CredentialFile.now ? "expires" : "EXPIRED", "\(UnixDate(expiry))")
    }

    var text: String { rows.map { $0.label.padding(to: 9) + $0.value }.joined(separator: "\n") }
}
