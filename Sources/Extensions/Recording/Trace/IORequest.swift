import StarlingKeyValue
import StarlingPrimitives

/// A step's call to the store, the file system or the block building timer. A recording contains its digest and its response.
enum IORequest: CustomStringConvertible {
    case get(Column, key: [UInt8])
    /// Has one response for each row, and one for the end of the scan.
    case scan(Column, start: [UInt8]?, reverse: Bool, limit: Int)
    case write(WriteBatch, durable: Bool)
    case snapshot
    case loader(Column)
    case load(Column, key: ArraySlice<UInt8>, value: ArraySlice<UInt8>)
    case finishLoading(Column)
    case compact(Column)
    case failure
    case isLate
    case readFile(String, offset: UInt64, count: Int)
    case writeFile(String, offset: UInt64, bytes: ArraySlice<UInt8>)
    case fileStatus(String)
    case listFiles(String)
    case syncFile(String)
    case removeFile(String)

    var digest: UInt64 {
        let digest =
            switch self {
            case .get(let column, let key): Self.begin(0, column).adding(key)
            case .scan(let column, let start, let reverse, let limit):
                Self.begin(1, column).adding(start == nil ? 0 : 1).adding(start ?? []).adding(reverse ? 1 : 0).adding(
                    UInt64(truncatingIfNeeded: limit))
            case .write(let batch, let durable): Digest().adding(2).adding(durable ? 1 : 0).adding(Self.sum(batch))
            case .snapshot: Digest().adding(3)
            case .loader(let column): Self.begin(4, column)
            case .load(let column, let key, let value):
                Self.begin(5, column).adding(key.withUnsafeBytes(Digest.of)).adding(value.withUnsafeBytes(Digest.of))
            case .finishLoading(let column): Self.begin(6, column)
            case .compact(let column): Self.begin(7, column)
            case .failure: Digest().adding(8)
            case .isLate: Digest().adding(9)
            case .readFile(let path, let offset, let count):
                Digest().adding(10).adding(path).adding(offset).adding(UInt64(truncatingIfNeeded: count))
            case .writeFile(let path, let offset, let bytes):
                Digest().adding(11).adding(path).adding(offset).adding(bytes.withUnsafeBytes(Digest.of))
            case .fileStatus(let path): Digest().adding(12).adding(path)
            case .listFiles(let path): Digest().adding(13).adding(path)
            case .syncFile(let path): Digest().adding(14).adding(path)
            case .removeFile(let path): Digest().adding(15).adding(path)
            }
        return digest.value
    }

    private static func begin(_ tag: UInt64, _ column: Column) -> Digest { Digest().adding(tag).adding(column.name) }

    /// A sum, because batches are filled from dictionaries, whose order differs from process to process.
    private static func sum(_ batch: WriteBatch) -> UInt64 {
        var sum: UInt64 = 0
        for change in batch.changes {
            switch change {
            case .put(let column, let key, let value): sum &+= begin(0, column).adding(key).adding(value).value
            case .delete(let column, let key): sum &+= begin(1, column).adding(key).value
            case .deleteRange(let column, let start, let end):
                sum &+= begin(end == nil ? 2 : 3, column).adding(start).adding(end ?? []).value
            }
        }
        return sum
    }

    /// A verb phrase whose subject is the step.
    var description: String {
        switch self {
        case .get(let column, let key): "reads the key \(Hex.encode(key)) of the table \(column.name)"
        case .scan(let column, _, _, _): "scans rows of the table \(column.name)"
        case .write(let batch, _): "writes a batch (changes: \(batch.changes.count), bytes: \(batch.byteCount))"
        case .snapshot: "takes a snapshot of the store"
        case .loader(let column), .load(let column, _, _), .finishLoading(let column):
            "loads rows into the table \(column.name)"
        case .compact(let column): "compacts the table \(column.name)"
        case .failure: "checks whether the store can be written"
        case .isLate: "checks the time limit for building a block"
        case .readFile(let path, let offset, let count): "reads \(count) bytes at offset \(offset) of \(path)"
        case .writeFile(let path, let offset, let bytes): "writes \(bytes.count) bytes at offset \(offset) of \(path)"
        case .fileStatus(let path): "reads the metadata of \(path)"
        case .listFiles(let path): "lists \(path)"
        case .syncFile(let path): "syncs \(path)"
        case .removeFile(let path): "removes \(path)"
        }
    }
}

/// The tag of a response to `IORequest.scan`.
enum ScanResponse: UInt8, Field {
    case row
    /// There are no more rows.
    case end
    /// The step ended the scan early.
    case stopped
}
