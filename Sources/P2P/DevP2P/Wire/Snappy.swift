import CSnappy

/// The raw block format of snappy, which compresses RLPx messages (EIP-706).
enum Snappy {
    /// Why a block can't be decompressed.
    enum Failure: Error, Equatable {
        case corrupt
        /// The block declares more bytes than a block of its size can hold.
        case implausible(bytes: Int)
        /// The block declares more bytes than the limit.
        case oversized(bytes: Int)
    }

    /// Compresses `bytes` into one block.
    static func compress(_ bytes: [UInt8]) -> [UInt8] {
        bytes.withUnsafeBytes { input in
            let capacity = snappy_max_compressed_length(input.count)
            return [UInt8](unsafeUninitializedCapacity: capacity) { output, count in
                var written = capacity
                let status = input.withMemoryRebound(to: CChar.self) { input in
                    output.withMemoryRebound(to: CChar.self) { output in
                        snappy_compress(input.baseAddress, input.count, output.baseAddress, &written)
                    }
                }
                precondition(status == SNAPPY_OK, "the buffer has the size that snappy asks for")
                count = written
            }
        }
    }

    /// The maximum size of a block for `count` bytes.
    static func maxCompressedCount(_ count: Int) -> Int { snappy_max_compressed_length(count) }

    /// The number of bytes that a block declares; nil if it isn't a block.
    static func declaredCount(_ block: UnsafeRawBufferPointer) -> Int? {
        block.withMemoryRebound(to: CChar.self) { block in
            var declared = 0
            let status = snappy_uncompressed_length(block.baseAddress, block.count, &declared)
            return status == SNAPPY_OK ? declared : nil
        }
    }

    /// Decompresses `block` into at most `limit` bytes. The declared length is checked before memory is allocated.
    static func decompress(_ block: UnsafeRawBufferPointer, limit: Int) throws(Failure) -> [UInt8] {
        try block.withMemoryRebound(to: CChar.self) { block throws(Failure) in
            var declared = 0
            guard snappy_uncompressed_length(block.baseAddress, block.count, &declared) == SNAPPY_OK else {
                throw .corrupt
            }
            guard declared <= limit else { throw .oversized(bytes: declared) }
            // Three bytes of a block can hold at most 64 (a copy element). So an impossible length is refused before
            // allocation.
            guard declared / 64 <= block.count / 3 + 1 else { throw .implausible(bytes: declared) }
            var status = SNAPPY_OK
            var content: [UInt8] = []
            // Unlike `init(unsafeUninitializedCapacity:)`, this allocates without a lookup of type metadata.
            content.append(addingCapacity: max(1, declared)) { span in
                span.withUnsafeMutableBufferPointer { output, count in
                    var written = declared
                    status = output.withMemoryRebound(to: CChar.self) { output in
                        snappy_uncompress(block.baseAddress, block.count, output.baseAddress, &written)
                    }
                    count = status == SNAPPY_OK ? written : 0
                }
            }
            guard status == SNAPPY_OK else { throw .corrupt }
            return content
        }
    }
}
