import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingPrimitives

package struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key", abstract: "Generate and inspect node keys and account keys.",
        subcommands: [Generate.self, Encrypt.self, Show.self, ToID.self, ToENR.self])

    struct Generate: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Generate a secp256k1 key for --nodekey or --miner.key.")

        @Argument(help: "File to write, which must not exist. Default: standard output.", completion: .file())
        var file: String?

        @Option(
            help: ArgumentHelp(
                "Proof of work for the node ID, in leading zero bits of its hash (see 'node --min-node-id-work').",
                valueName: "bits"))
        var work = 0

        @OptionGroup(section: nil) var password: PasswordOption

        func validate() throws {
            guard NodeIDWork.range.contains(work) else {
                throw ValidationError("--work must be 0 to \(NodeIDWork.range.upperBound)")
            }
            guard password.path == nil || file != nil else { throw ValidationError("--password needs a file to write") }
            // Checked before the work is done.
            if let file, FileManager.default.fileExists(atPath: file) {
                throw ValidationError("\(file) already exists; delete it or choose another name")
            }
        }

        func run() throws {
            let password = try password.read()
            let key = NodeIDWork.makeKey(work: work)
            if let file {
                try KeyFile.write(key, to: file, password: password)
            } else {
                print("private key  0x\(Hex.encode(key.bytes))")
            }
            key.publicKey.show()
        }
    }

    struct Encrypt: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Write a key to a password-protected keystore file.")

        @Argument(help: "File with the private key, 64 hexadecimal digits.", completion: .file())
        var file: String

        @Argument(help: "Keystore file to write, which must not exist.", completion: .file())
        var keystore: String

        @OptionGroup(section: nil) var password: PasswordOption

        func validate() throws {
            guard password.path != nil else { throw ValidationError("add --password FILE") }
        }

        func run() throws {
            let key = try KeyFile.read(file)
            try KeyFile.write(key, to: keystore, password: password.read())
            key.publicKey.show()
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show the public key, node ID and address of a key.")

        @Argument(help: "File with the private key: 64 hexadecimal digits, or a keystore.", completion: .file())
        var file: String

        @OptionGroup(section: nil) var password: PasswordOption

        func run() throws { try KeyFile.read(file, password: password.read()).publicKey.show() }
    }

    struct ToID: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "to-id", abstract: "Print the node ID of a key.")

        @Argument(help: "File with the private key: 64 hexadecimal digits, or a keystore.", completion: .file())
        var file: String

        @OptionGroup(section: nil) var password: PasswordOption

        func run() throws { print(try KeyFile.read(file, password: password.read()).publicKey.nodeID.hex) }
    }

    struct ToENR: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "to-enr", abstract: "Print an ENR for a node key.",
            discussion:
                "Use it to publish a bootnode's address before the node runs. 'enr new' creates ENRs with additional entries."
        )

        @Argument(help: "File with the private key: 64 hexadecimal digits, or a keystore.", completion: .file())
        var file: String

        @OptionGroup(section: nil) var password: PasswordOption

        @OptionGroup var endpoint: RecordOptions

        func run() throws { print(try endpoint.record(seq: 1, by: KeyFile.read(file, password: password.read()))) }
    }
}

extension PublicKey {
    fileprivate func show() {
        print("public key   \(hex)")
        print("node id      \(nodeID.hex)")
        print("work         \(nodeID.work) bits")
        print("address      \(address.checksummed)")
    }
}
