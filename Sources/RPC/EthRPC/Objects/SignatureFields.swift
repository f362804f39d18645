import StarlingBlocks
import StarlingPrimitives
import StarlingRLP

/// The last three fields of an encoded transaction: `v` (or `yParity`), `r` and `s`.
struct SignatureFields {
    let v: UInt64
    let r: UInt256
    let s: UInt256

    /// Extracts the fields from the encoding. It doesn't fail in practice, because the transaction was decoded before.
    init?(_ transaction: Transaction) {
        let isLegacy = transaction.type == .legacy
        var reader = RLPReader(isLegacy ? transaction.encoded[...] : transaction.encoded[1...])
        guard var fields = try? reader.readList() else { return nil }
        let skipped =
            switch transaction.type {
            case .legacy: 6
            case .accessList: 8
            case .dynamicFee: 9
            case .setCode: 10
            case .blob: 11
            }
        for _ in 0..<skipped {
            guard (try? fields.readRaw()) != nil else { return nil }
        }
        guard let v = try? fields.read(UInt64.self), let r = try? fields.read(UInt256.self),
            let s = try? fields.read(UInt256.self)
        else { return nil }
        (self.v, self.r, self.s) = (v, r, s)
    }
}
