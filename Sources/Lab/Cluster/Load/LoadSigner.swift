import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingLab
import StarlingPrimitives

/// Creates and signs the transactions of one sender, in nonce order.
struct LoadSigner {
    static let gwei: UInt64 = 1_000_000_000
    /// A contract that increments slot 0 and logs the new value: PUSH1 1, PUSH1 0, SLOAD, ADD, DUP1, PUSH1 0, SSTORE,
    /// PUSH1 0, DUP1, LOG1, STOP.
    private static let counter: [UInt8] = [0x60, 1, 0x60, 0, 0x54, 0x01, 0x80, 0x60, 0, 0x55, 0x60, 0, 0x80, 0xa1, 0]
    /// The init code, which returns `counter`: PUSH15 code, PUSH1 0, MSTORE, PUSH1 15, PUSH1 17, RETURN.
    static let creation: [UInt8] = [0x6e] + counter + [0x60, 0, 0x52, 0x60, 15, 0x60, 17, 0xf3]

    private let plan: LoadPlan
    private let share: LoadPlan.Share
    private let chain: LoadChain
    private let sender: Address
    private let recipient: Address
    /// The sender's counter contract. Each sender deploys its own, so the nonce order puts the deployment before the
    /// calls on every branch.
    private var contract: Address?
    private var token: Address?
    /// The number of transactions so far.
    private(set) var count = 0

    init(_ plan: LoadPlan, _ share: LoadPlan.Share, _ chain: LoadChain) {
        (self.plan, self.share, self.chain) = (plan, share, chain)
        sender = share.key.publicKey.address
        recipient = plan.keys[((plan.keys.firstIndex(of: share.key) ?? 0) + 1) % plan.keys.count].publicKey.address
    }

    private var nonce: UInt64 { chain.nonces[sender, default: 0] + UInt64(count) }

    mutating func next() -> PooledTransaction {
        defer { count += 1 }
        let gas = intrinsicGas(bytes: plan.dataBytes)
        switch share.kinds[count % share.kinds.count] {
        case .transfer: return signed(to: recipient, value: .one, data: data, gas: gas)
        case .blob: return blob(gas: gas)
        case .contract:
            if let contract { return signed(to: contract, value: .zero, data: data, gas: gas + 30_000 + slotStateGas) }
            contract = Address(ofContractBy: sender, nonce: nonce)
            return signed(to: nil, value: .zero, data: Self.creation, gas: chain.hasStateGas ? 300_000 : 90_000)
        case .token:
            if let token {
                // The holder depends on the nonce, so a later run doesn't repeat it.
                let call = LoadToken.transfer(to: Address(lastBytesOf: seed)) + data
                return signed(
                    to: token, value: .zero, data: call, gas: intrinsicGas(bytes: call.count) + 35_000 + slotStateGas)
            }
            token = Address(ofContractBy: sender, nonce: nonce)
            return signed(to: nil, value: .zero, data: LoadToken.creation, gas: chain.hasStateGas ? 700_000 : 150_000)
        }
    }

    /// A byte costs at most 40 gas (EIP-7623), 64 from Amsterdam on, and 68 before Istanbul.
    private func intrinsicGas(bytes: Int) -> UInt64 {
        21_000 + UInt64(bytes) * (chain.hasStateGas ? 64 : chain.baseFee == nil ? 68 : 40)
    }

    /// The state gas for a new storage slot, rounded up.
    private var slotStateGas: UInt64 { chain.hasStateGas ? 100_000 : 0 }

    /// Pseudorandom calldata, which is incompressible.
    private var data: [UInt8] {
        guard plan.dataBytes > 0 else { return [] }
        var (bytes, hash) = ([UInt8](), seed)
        while bytes.count < plan.dataBytes {
            bytes += hash.bytes
            hash = Keccak256.hash(hash)
        }
        return Array(bytes.prefix(plan.dataBytes))
    }

    private var seed: Hash32 { Keccak256.hash(sender.bytes + UInt256(nonce).minimalBytes) }

    /// go-ethereum refuses a transaction whose fee may be above one ether (`--rpc.txfeecap`).
    private func fees(gas: UInt64) -> (tip: UInt256, max: UInt256) {
        let fee = min(UInt64(plan.maxFeeGwei) * Self.gwei, Self.gwei * Self.gwei / gas)
        return (UInt256(min(fee, Self.gwei)), UInt256(fee))
    }

    private func signed(to: Address?, value: UInt256, data: [UInt8], gas: UInt64) -> PooledTransaction {
        let fees = fees(gas: gas)
        guard chain.baseFee != nil else {
            let legacy = LegacyTransaction(
                nonce: nonce, gasPrice: fees.tip, gasLimit: gas, to: to, value: value, data: data)
            return PooledTransaction(legacy.signed(by: share.key, chainID: chain.id))
        }
        let unsigned = DynamicFeeTransaction(
            chainID: chain.id, nonce: nonce, maxPriorityFeePerGas: fees.tip, maxFeePerGas: fees.max, gasLimit: gas,
            to: to,
            value: value, data: data)
        return PooledTransaction(unsigned.signed(by: share.key))
    }

    /// A blob transaction that no pool or block accepts, because its gas limit is below the intrinsic gas.
    var invalidBlobTransaction: PooledTransaction { blob(gas: 1) }

    private func blob(gas: UInt64) -> PooledTransaction {
        let fees = fees(gas: gas)
        return PooledTransaction.withConstantBlob(seed: seed, version: chain.sidecarVersion) { hash in
            BlobTransaction(
                chainID: chain.id, nonce: nonce, maxPriorityFeePerGas: fees.tip, maxFeePerGas: fees.max, gasLimit: gas,
                to: recipient, data: data, maxFeePerBlobGas: fees.max, blobHashes: [hash]
            ).signed(by: share.key)
        }
    }
}
