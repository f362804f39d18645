import StarlingBlocks
import StarlingExecution
package import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

extension RPCMethod {
    package static let ethState: [RPCMethod] = [
        RPCMethod(
            "eth_getBalance", ["address", "block?"], "Returns an account's balance at a block, in wei.", work: .point
        ) { (chain, arguments) throws(RPCError) in
            .quantity(try chain.account(try arguments.address(0), at: try arguments.block(1)).balance)
        },
        RPCMethod(
            "eth_getTransactionCount", ["address", "block?"],
            "Returns an account's nonce at a block. With `pending`, it counts the account's transactions in the pool.",
            .readOrAsk(minedNonce, pendingNonce)),
        RPCMethod(
            "eth_getCode", ["address", "block?"], "Returns an account's code at a block, or `0x` if it has none.",
            work: .point
        ) { (chain, arguments) throws(RPCError) in
            let address = try arguments.address(0)
            return try chain.state(at: try arguments.block(1)) { (state) throws(ExecutionError) in
                .data(try state.code(of: address))
            }
        },
        RPCMethod(
            "eth_getStorageAt", ["address", "slot", "block?"],
            "Returns the 32-byte value of a storage slot at a block.",
            work: .point
        ) { (chain, arguments) throws(RPCError) in
            let (address, key) = (try arguments.address(0), try arguments.storageKey(1))
            return try chain.state(at: try arguments.block(2)) { (state) throws(ExecutionError) in
                .data(try state.slot(key, of: address).bigEndian)
            }
        },
        RPCMethod(
            "eth_getStorageValues", ["slots", "block?"],
            "Returns up to 1,024 storage slots of several contracts at a block. `slots` maps each address to an array of slots."
        ) { (chain, arguments) throws(RPCError) in
            let requests = try arguments.slotsByAddress(0)
            return try chain.state(at: try arguments.block(1)) { (state) throws(ExecutionError) in
                var members: [JSON.Member] = []
                for (address, slots) in requests {
                    var values: [JSON] = []
                    for slot in slots { values.append(.data(try state.slot(slot, of: address).bigEndian)) }
                    members.append(address.description, .array(values))
                }
                return .object(members)
            }
        },
        RPCMethod(
            "eth_getProof", ["address", "slots?", "block?"],
            "Returns an account and storage slots with their Merkle proofs (EIP-1186), for one of the last 128 blocks.",
            work: .scan
        ) { (chain, arguments) throws(RPCError) in
            let (address, keys) = (try arguments.address(0), try arguments.storageKeys(1))
            let header: Header = try chain.header(try arguments.block(2))
            let proof: JSON? = try chain.reader(after: header) { (reader) throws(StateError) in
                try JSON.proof(of: address, keys, in: reader, root: header.stateRoot)
            }
            guard let proof else {
                throw .failed(
                    "the state of block \(header.number) doesn't match its stateRoot: if a test method such as "
                        + "hardhat_setBalance has modified it, mine a block and request that block's proof")
            }
            return proof
        },
    ]

    @Sendable private static func minedNonce(_ context: RPCContext, _ arguments: RPCArguments) -> BlockingCall? {
        guard (try? arguments.block(1)) != .pending else { return nil }
        return BlockingCall(arguments.isLatest(1) ? .point : .lookup) { (chain, _) throws(RPCError) in
            JSON.quantity(try chain.account(try arguments.address(0), at: try arguments.block(1)).nonce).encoded
        }
    }

    @Sendable private static func pendingNonce(_ context: RPCContext, _ arguments: RPCArguments) async throws(RPCError)
        -> JSON
    {
        let address: Address = try arguments.address(0)
        let pooled: UInt64? = try await context.pooledNonce(of: address)
        let mined: UInt64 = try await context.read(.point) { (chain) throws(RPCError) in
            try chain.account(address, at: .pending).nonce
        }
        return .quantity(max(mined, pooled ?? 0))
    }
}

extension RPCArguments {
    fileprivate func slotsByAddress(_ index: Int) throws(RPCError) -> [(address: Address, slots: [Hash32])] {
        let texts = try value(index) { (value) throws(ArgumentError) in
            let object = try ObjectReader(value, "an object with an array of slots for each address")
            var texts: [(address: Address, slots: [String])] = []
            for name in object.names {
                let slots = try object.member(name) { (list) throws(ArgumentError) in
                    try list.list { (slot) throws(ArgumentError) in try slot.text() }
                }
                texts.append((try JSON.string(name).fixedBytes("common.Address"), slots))
            }
            return texts
        }
        let count = texts.reduce(0) { $0 + $1.slots.count }
        guard count > 0 else { throw .invalidParameters("empty request") }
        guard count <= 1024 else { throw .tooLargeSimulation("too many slots (max 1024)") }
        var requests: [(address: Address, slots: [Hash32])] = []
        for (address, slots) in texts {
            var keys: [Hash32] = []
            for slot in slots { keys.append(try StorageKey(slot).slot) }
            requests.append((address, keys))
        }
        return requests
    }
}
