import ArgumentParser
import StarlingApplications
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingPrimitives

package struct AppCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "app", abstract: "Send a transaction or a query to a custom application on a chain.",
        discussion:
            "An application adds its own transaction format alongside Ethereum's; see docs/guides/applications.md.",
        subcommands: [Send.self, Query.self])

    /// The arguments that `app send` and `app query` share: the node, the application and the payload.
    struct Message: ParsableArguments {
        @Argument(help: "Name of the application.") var application: String

        @Argument(help: "Payload: these words, joined with spaces and encoded as UTF-8.")
        var words: [String] = []

        @Flag(help: "Read the payload and print the response as hexadecimal.") var hex = false

        @OptionGroup var endpoint: RPCEndpoint

        /// Checks that the chain has the application, and then runs `body` with a client, its address and the payload.
        func deliver(_ body: (RPCClient, Address, [UInt8]) async throws -> Void) async throws {

            guard let address = Address(application: application) else {
                throw ValidationError("\(ApplicationSetupError.invalidName(application))")
            }
            guard let bytes = hex ? [UInt8](hex: words.joined()) : Array(words.joined(separator: " ").utf8) else {
                throw ValidationError("--hex: use two hexadecimal digits for each byte")
            }
            let node = try endpoint.client()
            do {
                guard
                    try await node.call("eth_getCode", ["\(address)", "latest"]).json == .data(Genesis.applicationCode)
                else { throw SetupError("the chain at \(endpoint.name) has no application \(application)") }
                try await body(node, address, bytes)
            } catch  where error is RPCClient.Failure || error is SetupError {
                throw CleanExit.failure("app: \(error)".visible)
            } catch {
                throw CleanExit.failure(
                    "app: \(endpoint.silence)")
            }
        }
    }

    struct Query: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Query an application and print its response.")

        @OptionGroup var message: Message

        @Option(help: ArgumentHelp("Block whose state is queried. Default: the latest.", valueName: "number"))
        var block: UInt64?

        func run() async throws {
            try await message.deliver { node, address, bytes in
                let call: JSON = ["to": .data(address), "data": .data(bytes)]
                let selector: JSON = block.map { .quantity($0) } ?? "latest"
                let text = try await node.call("eth_call", json: [call, selector]).json.string ?? ""
                let answer = [UInt8](hex: text).flatMap { String(validating: $0, as: UTF8.self) }
                print(message.hex ? text : answer ?? text)
            }
        }
    }

    struct Send: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sign and send an application transaction, and wait until it is mined.")

        /// How long a transaction may take to get into a block.
        private static let inclusionTimeout = Duration.seconds(60)

        @OptionGroup var message: Message

        @Option(
            help: ArgumentHelp(
                "File with the sender's key. Default: the first test account, whose key is public.",
                valueName: "file"), completion: .file())
        var key: String?

        @Option(help: ArgumentHelp("Gas limit. Default: the node's estimate plus 40000.", valueName: "gas"))
        var gas: UInt64?

        func run() async throws {
            let signer: PrivateKey
            do { signer = try key.map(KeyFile.read) ?? DevAccounts.key(0) } catch {
                throw CleanExit.failure("app: \(error)")
            }
            try await message.deliver { node, address, bytes in
                let transaction = try await signed(bytes, to: address, by: signer, node)
                _ = try await node.call("eth_sendRawTransaction", json: [.data(transaction.encoded)])
                let receipt = try await receipt(of: transaction.hash, node)
                let (block, used) = (try receipt["blockNumber"].number(), try receipt["gasUsed"].number())
                guard try receipt["status"].number() == 1 else {
                    throw SetupError("transaction \(transaction.hash) failed in block \(block), using \(used) gas")
                }
                print("in block \(block), with \(used) gas: \(transaction.hash)")
            }
        }

        private func signed(
            _ payload: [UInt8], to address: Address, by signer: PrivateKey, _ node: RPCClient
        ) async throws -> Transaction {
            func number(_ method: String, _ parameters: JSON...) async throws -> UInt64 {
                try Optional(await node.call(method, json: parameters).json).number()
            }
            let sender = JSON.data(signer.publicKey.address)
            let limit: UInt64
            if let gas {
                limit = gas
            } else {
                let call: JSON = ["from": sender, "to": .data(address), "data": .data(payload)]
                // The state may change before execution, so the margin pays for two more storage slots.
                limit = min(try await number("eth_estimateGas", call), .max - 40_000) + 40_000
            }
            let chainID = try await number("eth_chainId")
            let nonce = try await number("eth_getTransactionCount", sender, "pending")
            let price = UInt256(try await number("eth_gasPrice"))
            let head = try await node.call("eth_getBlockByNumber", ["latest"], flag: false).json
            guard head["baseFeePerGas"]?.string != nil else {
                return LegacyTransaction(nonce: nonce, gasPrice: price, gasLimit: limit, to: address, data: payload)
                    .signed(by: signer, chainID: chainID)
            }
            let tip = UInt256(try await number("eth_maxPriorityFeePerGas"))
            return DynamicFeeTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: price &* 2 &+ tip,
                gasLimit: limit, to: address, data: payload
            ).signed(by: signer)
        }

        private func receipt(of hash: Hash32, _ node: RPCClient) async throws -> JSON {
            let end = ContinuousClock.now + Self.inclusionTimeout
            while ContinuousClock.now < end {
                let receipt = try await node.call("eth_getTransactionReceipt", ["\(hash)"]).json
                if receipt != .null { return receipt }
                try await Task.sleep(for: .milliseconds(100))
            }
            throw SetupError(
                "transaction \(hash) was sent, but wasn't mined within 60 s; check it with '\(Program.name) tx'"
            )
        }
    }
}

extension JSON? {
    /// Parses a hexadecimal quantity in a JSON-RPC response.
    fileprivate func number() throws(SetupError) -> UInt64 {
        guard let text = self?.string, let number = UInt64(text.dropFirst(2), radix: 16) else {
            throw SetupError("the node's response is missing a numeric field")
        }
        return number
    }
}
