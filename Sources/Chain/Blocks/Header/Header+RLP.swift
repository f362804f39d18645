import StarlingPrimitives
public import StarlingRLP

extension Header: RLPEncodable {
    /// More than the size of a usual header in bytes, so that the buffer needn't grow while a header is encoded.
    private static let usualByteCount = 768

    public func encode(to writer: inout RLPWriter) {
        if writer.bytes.isEmpty { writer.reserveCapacity(Self.usualByteCount) }
        writer.list { list in encodeFields(to: &list, extraData: extraData[...]) }
    }

    /// Writes the fields without the list header, with `extraData` in place of the header's own, so that a consensus
    /// engine can hash a header without its seal.
    public func encodeFields(to list: inout RLPWriter, extraData: ArraySlice<UInt8>) {
        list.write(parentHash)
        list.write(ommersHash)
        list.write(beneficiary)
        list.write(stateRoot)
        list.write(transactionsRoot)
        list.write(receiptsRoot)
        list.write(logsBloom)
        list.write(difficulty)
        list.write(number)
        list.write(gasLimit)
        list.write(gasUsed)
        list.write(timestamp)
        list.write(extraData)
        list.write(mixHash)
        withUnsafeBytes(of: nonce.bigEndian) { list.write($0) }
        encodeTail(to: &list)
    }

    /// Writes the optional fields up to the first that is nil.
    private func encodeTail(to list: inout RLPWriter) {
        guard let baseFeePerGas else { return }
        list.write(baseFeePerGas)
        guard let withdrawalsRoot else { return }
        list.write(withdrawalsRoot)
        guard let blobGasUsed else { return }
        list.write(blobGasUsed)
        guard let excessBlobGas else { return }
        list.write(excessBlobGas)
        guard let parentBeaconBlockRoot else { return }
        list.write(parentBeaconBlockRoot)
        guard let requestsHash else { return }
        list.write(requestsHash)
        guard let blockAccessListHash else { return }
        list.write(blockAccessListHash)
        guard let slotNumber else { return }
        list.write(slotNumber)
    }
}

extension Header: RLPDecodable {
    public init(from reader: inout RLPReader) throws(RLPError) { self.init(try Fields(from: &reader)) }
}

extension Header.Fields {
    fileprivate init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        parentHash = try list.read()
        ommersHash = try list.read()
        beneficiary = try list.read()
        stateRoot = try list.read()
        transactionsRoot = try list.read()
        receiptsRoot = try list.read()
        logsBloom = try list.read()
        difficulty = try list.read()
        number = try list.read()
        gasLimit = try list.read()
        gasUsed = try list.read()
        timestamp = try list.read()
        extraData = Array(try list.readBytes())
        mixHash = try list.read()
        let nonce = try list.readBytes()
        guard nonce.count == 8 else { throw .wrongLength(expected: 8, found: nonce.count) }
        self.nonce = nonce.reduce(0) { $0 << 8 | UInt64($1) }
        try readTail(&list)
        try list.expectEnd()
    }

    private mutating func readTail(_ list: inout RLPReader) throws(RLPError) {
        if list.isAtEnd { return }
        baseFeePerGas = try list.read(UInt256.self)
        if list.isAtEnd { return }
        withdrawalsRoot = try list.read(Hash32.self)
        if list.isAtEnd { return }
        blobGasUsed = try list.read(UInt64.self)
        if list.isAtEnd { return }
        excessBlobGas = try list.read(UInt64.self)
        if list.isAtEnd { return }
        parentBeaconBlockRoot = try list.read(Hash32.self)
        if list.isAtEnd { return }
        requestsHash = try list.read(Hash32.self)
        if list.isAtEnd { return }
        blockAccessListHash = try list.read(Hash32.self)
        if list.isAtEnd { return }
        slotNumber = try list.read(UInt64.self)
    }
}
