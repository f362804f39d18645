import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingRLP

/// The frames between the node and an executor plugin (docs/specs/plugin-frames.md).
enum ExecutorFrame {
    // From the node.
    static let execute: UInt8 = 0x01
    static let call: UInt8 = 0x02
    static let account: UInt8 = 0x11
    static let slot: UInt8 = 0x12
    static let code: UInt8 = 0x13
    static let blockHash: UInt8 = 0x14
    // From the plugin.
    static let executed: UInt8 = 0x81
    static let refused: UInt8 = 0x82
    static let failed: UInt8 = 0x8f
    static let readAccount: UInt8 = 0x91
    static let readSlot: UInt8 = 0x92
    static let readCode: UInt8 = 0x93
    static let readBlockHash: UInt8 = 0x94

    /// The size limit for a frame from the plugin. Logs and state changes cost gas, so 30 million gas produce at most 4 MB.
    static let maxBytes = 32 << 20

    /// Returns the payload of `execute`.
    static func request(
        _ transaction: RecoveredTransaction, in context: BlockContext, gasUsed: UInt64, config: ChainConfig
    ) -> [UInt8] {
        var writer = RLPWriter()
        writer.list { list in
            list.write(transaction.transaction.encoded)
            list.write(transaction.sender)
            list.write(gasUsed)
            list.list { write(context, config, to: &$0) }
        }
        return writer.bytes
    }

    /// Returns the payload of `call`.
    static func request(
        _ contract: Address, _ input: [UInt8], in context: BlockContext, config: ChainConfig
    ) -> [UInt8] {
        var writer = RLPWriter()
        writer.list { list in
            list.write(contract)
            list.write(input)
            list.list { write(context, config, to: &$0) }
        }
        return writer.bytes
    }

    private static func write(_ context: BlockContext, _ config: ChainConfig, to block: inout RLPWriter) {
        let fork = config.fork(number: context.number, time: context.timestamp)
        block.write(config.chainID)
        block.write("\(fork)".utf8)
        block.write(context.number)
        block.write(context.timestamp)
        block.write(context.gasLimit)
        block.write(context.baseFee ?? .zero)
        block.write(context.author)
        block.write(context.difficulty)
        block.write(context.randomness(config) ?? .zero)
        // The trailing fields are optional.
        guard fork >= .cancun || config.contractSizeLimit != nil else { return }
        block.write(context.blobBaseFee(config) ?? .zero)
        if let limit = config.contractSizeLimit { block.write(limit) }
    }
}

extension TransactionResult {
    /// Decodes the payload of `executed`: `[status, gas used, output, [log…], [change…]]`.
    init(executed content: ArraySlice<UInt8>) throws(RLPError) {
        var reader = RLPReader(content)
        var list = try reader.readList()
        let status = try list.read(UInt8.self)
        let gasUsed = try list.read(UInt64.self)
        let output = Array(try list.readBytes())
        let ending: Ending
        switch status {
        case 0: ending = .reverted(output)
        case 1: ending = .returned(output)
        case 2: ending = .halted(String(decoding: output, as: UTF8.self))
        default: throw .invalidValue
        }
        self.init(ending, gasUsed: gasUsed, logs: try list.readList(of: Log.self))
        var changed = try list.readList()
        while !changed.isAtEnd {
            var account = try changed.readList()
            let address = try account.read(Address.self)
            if account.isAtEnd { removed.append(address) } else { changes.append(try AccountChange(address, &account)) }
        }
        try list.expectEnd()
        try reader.expectEnd()
    }
}

extension AccountChange {
    /// Decodes `nonce, balance, [[slot, value]…]`, followed by the code if it has changed.
    fileprivate init(_ address: Address, _ account: inout RLPReader) throws(RLPError) {
        self.init(address)
        nonce = try account.read(UInt64.self)
        balance = try account.read(UInt256.self)
        var slots = try account.readList()
        while !slots.isAtEnd {
            var slot = try slots.readList()
            self.slots[try slot.read(Hash32.self)] = try slot.read(UInt256.self)
            try slot.expectEnd()
        }
        if !account.isAtEnd { code = Array(try account.readBytes()) }
        try account.expectEnd()
    }
}
