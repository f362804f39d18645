package import StarlingBlocks
import StarlingEthWire
package import StarlingPrimitives
package import StarlingRLP

/// A block with the total difficulty of the chain that ends with it: `[block, total-difficulty]`.
package struct GossipBlock: Sendable {
    /// The block.
    package var block: Block
    /// The total difficulty that the sender claims; unverified.
    package var totalDifficulty: UInt256

    package init(block: Block, totalDifficulty: UInt256) {
        self.block = block
        self.totalDifficulty = totalDifficulty
    }
}

extension GossipBlock: WireItem {
    package static func checkCounts(of item: ArraySlice<UInt8>) throws(RLPError) {
        var reader = RLPReader(item)
        var list = try reader.readList()
        try Block.checkCounts(of: try list.readRaw())
    }

    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(block)
            list.write(totalDifficulty)
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        block = try list.read()
        totalDifficulty = try list.read()
        try list.expectEnd()
    }
}
