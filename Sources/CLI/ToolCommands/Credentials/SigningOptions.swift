import ArgumentParser
import StarlingAdmission
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingNodeCommands
import StarlingPrimitives

/// The arguments of the `credential` subcommands that sign something about a key.
struct SigningOptions: ParsableArguments {
    @Argument(help: "The key concerned: its address, public key or enode URL.")
    var subject: String

    @Option(help: ArgumentHelp("File with the signer's private key.", valueName: "file"), completion: .file())
    var key: String

    @OptionGroup(section: nil) var password: PasswordOption

    @Option(name: .shortAndLong, help: ArgumentHelp("File to create.", valueName: "file"), completion: .file())
    var output: String?

    var address: Address { get throws { try KeyName.address(subject, "<subject>") } }
    var signer: PrivateKey { get throws { try KeyFile.read(key, password: password.read()) } }

    func validate() throws { _ = try address }
}

/// The source of a signer's authority: being a founder of a network, or an invitation.
struct AuthorityOptions: ParsableArguments {
    enum Authority {
        case founder(network: Hash32)
        case member(Invitation)
    }

    static var genesisHelp: ArgumentHelp { ArgumentHelp("The network's genesis file, or its name.", valueName: "file") }

    @Option(help: Self.genesisHelp, completion: .file())
    var genesis: String?

    @Option(
        help: ArgumentHelp(
            "The signer's own invitation, if it isn't a founder. Replaces --genesis.", valueName: "file"),
        completion: .file())
    var invitation: String?

    func validate() throws {
        guard (genesis == nil) == (invitation == nil) else { return }
        throw ValidationError("use either --genesis, as a founder, or --invitation, as a member")
    }

    /// - Parameter depth: the depth that the signer wants to grant.
    func load(for key: PrivateKey, depth: UInt8) throws -> Authority {
        guard let path = invitation else {
            return .founder(network: try GenesisCommand.load(genesis ?? "").header.hash)
        }
        let own: Invitation = try CredentialFile.invitation(at: path)
        guard own.holder == key.publicKey.address else {
            throw SetupError(
                "\(path) invites \(own.holder.checksummed), but --key is \(key.publicKey.address.checksummed)")
        }
        guard let granted = own.links.last?.depth, depth < granted else {
            throw SetupError("\(path) doesn't allow this; ask for an invitation with --depth \(depth + 1)")
        }
        return .member(own)
    }
}

/// The lifetime of a new credential.
struct LifetimeOption: ParsableArguments {
    @Option(help: ArgumentHelp("Time until it expires, such as 45s, 30m, 12h or 90d.", valueName: "time"))
    var expires: String = "365d"

    private static let units: [Character: UInt64] = ["s": 1, "m": 60, "h": 3600, "d": 86_400]

    /// The Unix time of the expiry.
    var expiry: UInt64 {
        get throws {
            guard let unit = expires.last.flatMap({ Self.units[$0] }), let count = UInt32(expires.dropLast()), count > 0
            else { throw ValidationError("--expires \(expires): use a number with s, m, h or d, such as 90d") }
            return CredentialFile.now + UInt64(count) * unit
        }
    }

    func validate() throws { _ = try expiry }
}
