public import StarlingBlocks
import StarlingPrimitives
public import StarlingRLP

extension BlockID: RLPEncodable, RLPDecodable {
    /// `[hash, number]`, as in NewBlockHashes.
    public func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(hash)
            list.write(number)
        }
    }

    public init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        let hash: Hash32 = try list.read()
        self.init(number: try list.read(), hash: hash)
        try list.expectEnd()
    }
}
