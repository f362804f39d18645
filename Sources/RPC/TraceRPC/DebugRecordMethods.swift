import StarlingBlocks
import StarlingEthRPC
package import StarlingJSONRPC
import StarlingKeyValue
import StarlingRLP
import StarlingStorage

// The `debug` methods that return raw encodings and bad blocks, and `debug_setHead`.
extension RPCMethod {
    package static let debugRecords: [RPCMethod] = [
        RPCMethod("debug_getRawHeader", ["block"], "Returns an RLP-encoded header, or `0x` if the block is unknown.") {
            (chain, arguments) throws(RPCError) in
            .data(try chain.knownHeader(try arguments.block(0))?.rlp ?? [])
        },
        RPCMethod("debug_getRawBlock", ["block"], "Returns an RLP-encoded block, or `0x` if it is unknown.") {
            (chain, arguments) throws(RPCError) in
            .data(try chain.block(try arguments.block(0))?.rlp ?? [])
        },
        RPCMethod(
            "debug_getRawReceipts", ["block"],
            "Returns a block's receipts in their consensus encoding, or null if the block is unknown.",
            work: .scan
        ) { (chain, arguments) throws(RPCError) in
            guard let block = try chain.block(try arguments.block(0)) else { return nil }
            return .array(try chain.receipts(of: block).map { .data($0.consensusEncoding) })
        },
        encoded("debug_getRawTransaction"),
        RPCMethod(
            "debug_getRawBlockAccessList", ["block"],
            "Returns an RLP-encoded block access list (EIP-7928)."
        ) { (chain, arguments) throws(RPCError) in
            guard let header = try chain.knownHeader(try arguments.block(0)) else { throw .notFound("block not found") }
            return .data(try chain.accessList(of: header))
        },
        RPCMethod(
            "debug_getBadBlocks", [],
            "Returns the last 10 blocks that were rejected as invalid, oldest first.",
            .write { (context, _) async throws(RPCError) in
                let blocks = await context.node.badBlocks()
                return try await context.read(.scan) { (chain) throws(RPCError) in
                    JSON.array(blocks.map { .badBlock($0, chain.config) }).encoded
                }
            }),
        RPCMethod(
            "debug_setHead", ["number"],
            "Rewinds the chain to a block whose state is available. Peers may send the later blocks again.",
            changesNode: true
        ) { (context, arguments) async throws(RPCError) in
            let number = try arguments.quantity(0)
            let hash = try await context.read { (chain) throws(RPCError) in
                guard number < (try chain.head().number) else {
                    throw .failed("not allowed to rewind to a future block")
                }
                try checkRewind(to: number, chain)
                return try chain.header(.number(number)).hash
            }
            try await context.node.setHead(hash)
            return nil
        },
    ]
}

/// Throws if the importer would refuse a rewind. The error names the lowest possible target.
private func checkRewind(to number: UInt64, _ chain: ChainReader) throws(RPCError) {
    switch try chain.load({ () throws(StorageError) in try chain.store.rewindObstacle(to: number) }) {
    case .pruned(let oldest):
        throw .failed("the state or body of block \(number) isn't stored; rewind to block \(oldest) or later")
    case .tooLarge(let lowest): throw .failed("the rewind is too large for one step; rewind to block \(lowest) first")
    case nil: break
    }
}

extension JSON {
    fileprivate static func badBlock(_ block: Block, _ config: ChainConfig) -> JSON {
        [
            "block": .block(block, isFull: true, totalDifficulty: nil, config: config), "hash": .data(block.hash),
            "rlp": .data(block.rlp),
        ]
    }
}
