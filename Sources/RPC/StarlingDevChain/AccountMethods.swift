import Chain
import EthCrypto
import Execution
import Primitives
import StarlingEthRPC
package import StarlingJSONRPC
import Storage

// What a node signs itself: only for accounts whose keys everybody knows, and on a development chain in the name of others.
extension RPCMethod {
    package static let ethAccounts: [RPCMethod] = [
        RPCMethod(
            "eth_accounts", [],
            "Returns the well-known development accounts if the chain funds them, "
                + "and otherwise an empty list. The node holds no other keys."
        ) { (context, _) async throws(RPCError) in
            .array(context.node.profile.accounts?.addresses.map { .data($0) } ?? [])
        },
        RPCMethod(
            "eth_sendTransaction", ["transaction"],
            "Signs a transaction with one of `eth_accounts`, submits it and returns its hash. Missing fields are filled in."
        ) { (context, arguments) async throws(RPCError) in
            let (transaction, signer) = try await Outgoing(try arguments.call(0), context).signed()
            guard let chain = context.node.development, case .nobody(let sender) = signer else {
                return .data(try await context.node.submit(PooledTransaction(transaction)))
            }
            return .data(try await chain.submit(PooledTransaction(transaction), from: sender))
        },
        RPCMethod(
            "eth_signTransaction", ["transaction"],
            "Signs a transaction like `eth_sendTransaction`, and returns it without submitting it."
        ) { (context, arguments) async throws(RPCError) in
            let transaction = try await Outgoing(try arguments.call(0), context).signed().transaction
            return [
                "raw": .data(transaction.encoded),
                "tx": .transaction(transaction, in: nil, config: context.node.profile.config),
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
            // Most nodes have no keys, so they don't hash what anybody sends.
            let key = try context.key(of: try arguments.address(0))
            let hash = try arguments.value(1) { (value) throws(ArgumentError) in
                guard let text = value.string else { return try TypedData(value).hash() }
                guard let json = try? JSONReader.read(Array(text.utf8)) else { throw .wrongKind("JSON") }
                return try TypedData(json).hash()
            }
            return .data(key.sign(hash).walletBytes)
        }
    }

    package static let personal: [RPCMethod] = [
        RPCMethod(
            "personal_sign", ["data", "address", "password?"],
            "Same as `eth_sign`, with the parameter order that wallets use."
        ) { (context, arguments) async throws(RPCError) in
            try context.signature(of: try arguments.bytes(0), by: try arguments.address(1))
        }
    ]
}

extension RPCContext {
    /// - Throws: go-ethereum's words for an account whose key the node doesn't have.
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
    /// r, s and v, as wallets give them: v is 27 or 28.
    var walletBytes: [UInt8] { bytes.dropLast() + [27 + recoveryID] }
}

/// A transaction that the node completes and signs.
private struct Outgoing {
    enum Signer {
        case key(PrivateKey)
        /// The transaction is executed in the name of this account.
        case nobody(Address)
    }

    /// The tip of who names none, in wei.
    private static let tip: UInt256 = 1_000_000_000

    private var request: CallRequest
    private let context: RPCContext
    private let signer: Signer

    init(_ request: CallRequest, _ context: RPCContext) async throws(RPCError) {
        try request.checkChain(context.node.profile.config)
        guard request.blobHashes == nil else { throw .failed("blobs need eth_sendRawTransaction") }
        guard let sender = request.from ?? context.node.profile.accounts?.addresses.first else {
            throw .failed("unknown account")
        }
        (self.request, self.context) = (request, context)
        self.request.from = sender
        let isImpersonated = await context.developmentChain?.isImpersonated(sender) ?? false
        signer = isImpersonated ? .nobody(sender) : .key(try context.key(of: sender))
    }

    /// - Throws: what a contract says against the transaction, if the client names no gas limit.
    consuming func signed() async throws(RPCError) -> (transaction: Transaction, signer: Signer) {
        let next = await context.node.development?.nextBlock
        let (config, sender) = (context.node.profile.config, request.sender)
        let (mined, head) = try await context.read { (chain) throws(RPCError) in
            (try chain.account(sender, at: .latest).nonce, try chain.head().header)
        }
        let pooled = await context.node.nextNonce(of: sender) ?? 0
        if request.gasPrice == nil {
            let baseFee = next?.baseFee ?? GasRules.nextBaseFee(parent: head, config: config) ?? .zero
            let tip = request.maxPriorityFeePerGas ?? min(Self.tip, request.maxFeePerGas ?? .max)
            request.maxPriorityFeePerGas = tip
            request.maxFeePerGas = request.maxFeePerGas ?? (baseFee &* 2).adding(tip)
        }
        let gas: UInt64
        if let given = request.gas {
            gas = given
        } else {
            let request = request
            let block: CallBlock = try await context.blockForEstimate(nil)
            gas = try await context.compute(request.to) { (chain, limits) throws(RPCError) in
                let site: CallSite = try CallSite(in: block, for: request, chain, limits)
                var estimate = GasEstimate(request, on: site)
                return try estimate.gasNeeded()
            }
        }
        return (sign(chainID: config.chainID, nonce: request.nonce ?? max(mined, pooled), gas), signer)
    }

    private func sign(chainID: UInt64, nonce: UInt64, _ gas: UInt64) -> Transaction {
        if let price = request.gasPrice {
            if request.accessList == nil, case .key(let key) = signer {
                return LegacyTransaction(
                    nonce: nonce, gasPrice: price, gasLimit: gas, to: request.to, value: request.value,
                    data: request.input
                ).signed(by: key, chainID: chainID)
            }
            return sign(
                AccessListTransaction(
                    chainID: chainID, nonce: nonce, gasPrice: price, gasLimit: gas, to: request.to,
                    value: request.value, data: request.input, accessList: request.accessList ?? []))
        }
        if let authorizations = request.authorizations, let to = request.to {
            return sign(
                SetCodeTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: request.tipCap, maxFeePerGas: request.feeCap,
                    gasLimit: gas, to: to, value: request.value, data: request.input,
                    accessList: request.accessList ?? [], authorizations: authorizations))
        }
        return sign(
            DynamicFeeTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: request.tipCap, maxFeePerGas: request.feeCap,
                gasLimit: gas, to: request.to, value: request.value, data: request.input,
                accessList: request.accessList ?? []))
    }

    private func sign(_ transaction: some UnsignedTransaction) -> Transaction {
        switch signer {
        case .key(let key): transaction.signed(by: key)
        case .nobody(let sender): transaction.unsigned(from: sender)
        }
    }
}
