import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRPC
package import StarlingJSONRPC
import StarlingPrimitives

// The methods that sign. A node has the keys of test accounts only, and a development chain can also impersonate
// accounts.
extension RPCMethod {
    package static let ethAccounts: [RPCMethod] =
        [
            RPCMethod(
                "eth_accounts", [],
                "Returns the well-known development accounts if the chain funds them, "
                    + "and otherwise an empty list. The node holds no other keys."
            ) { (context, _) async throws(RPCError) in
                .array(context.node.profile.accounts?.addresses.map { .data($0) } ?? [])
            }
        ] + signing.map(\.asControl)

    private static let signing: [RPCMethod] = [
        RPCMethod(
            "eth_sendTransaction", ["transaction"],
            "Signs a transaction with one of `eth_accounts`, submits it and returns its hash. Missing fields are filled in."
        ) { (context, arguments) async throws(RPCError) in
            .data(try await OutgoingTransaction(try arguments.call(0), context).send())
        },
        RPCMethod(
            "eth_signTransaction", ["transaction"],
            "Signs a transaction like `eth_sendTransaction`, and returns it without submitting it."
        ) { (context, arguments) async throws(RPCError) in
            let transaction: Transaction = try await OutgoingTransaction(try arguments.call(0), context).signed()
            return [
                "raw": .data(transaction.encoded),
                "tx": .transaction(transaction, in: nil, sender: context.chain.recoverSender(of: transaction, in: nil)),
            ]
        },
        RPCMethod(
            "eth_sign", ["address", "data"],
            "Signs a message with one of `eth_accounts`, using the EIP-191 prefix."
        ) { (context, arguments) async throws(RPCError) in
            try context.signature(of: try arguments.bytes(1), by: try arguments.address(0))
        },
        typedData("eth_signTypedData_v4"), typedData("eth_signTypedData"),
    ]

    private static func typedData(_ name: String) -> RPCMethod {
        RPCMethod(
            name, ["address", "data"],
            "Signs EIP-712 typed data, given as an object or a JSON string, with one of `eth_accounts`."
        ) { (context, arguments) async throws(RPCError) in
            // The key is looked up first, so that a node without keys doesn't hash untrusted input.
            let key = try context.key(of: try arguments.address(0))
            let hash = try arguments.value(1) { (value) throws(ArgumentError) in
                guard let text = value.string else { return try TypedData(value).hash() }
                guard let json = try? JSONReader.read(Array(text.utf8)) else { throw .wrongKind("JSON") }
                return try TypedData(json).hash()
            }
            return .data(key.sign(hash).walletBytes)
        }
    }

    package static let personal: [RPCMethod] = personalSigning.map(\.asControl)

    private static let personalSigning: [RPCMethod] = [
        RPCMethod(
            "personal_sign", ["data", "address", "password?"],
            "Same as `eth_sign`, with the parameter order that wallets use."
        ) { (context, arguments) async throws(RPCError) in
            try context.signature(of: try arguments.bytes(0), by: try arguments.address(1))
        },
        RPCMethod(
            "personal_sendTransaction", ["transaction", "password?"],
            "Same as `eth_sendTransaction`. Test accounts have no password, so it is ignored."
        ) { (context, arguments) async throws(RPCError) in
            .data(try await OutgoingTransaction(try arguments.call(0), context).send())
        },
    ]
}

extension RPCContext {
    /// - Throws: "unknown account", as in go-ethereum, if the node doesn't have the key.
    func key(of address: Address) throws(RPCError) -> PrivateKey {
        guard let key = node.profile.accounts?[address] else { throw .failed("unknown account") }
        return key
    }

    fileprivate func signature(of message: [UInt8], by address: Address) throws(RPCError) -> JSON {
        let text = Array("\u{19}Ethereum Signed Message:\n\(message.count)".utf8) + message
        return .data(try key(of: address).sign(Keccak256.hash(text)).walletBytes)
    }
}

extension Signature {
    /// The signature in the format of wallets: r, s and v, where v is 27 or 28.
    var walletBytes: [UInt8] { bytes.dropLast() + [27 + recoveryID] }
}
