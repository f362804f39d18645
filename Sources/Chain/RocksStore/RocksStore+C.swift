import CRocksDB
import StarlingKeyValue
import StarlingLibC

extension RocksStore {
    typealias ErrorText = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>

    /// Calls a RocksDB C function. If it returns an error message, frees that and throws it as a `StorageError`.
    @discardableResult
    static func checked<R>(_ path: String = "", _ call: (ErrorText) -> R) throws(StorageError) -> R {
        var text: UnsafeMutablePointer<CChar>?
        let result = call(&text)
        guard let text else { return result }
        defer { rocksdb_free(text) }
        throw RocksStatus.error(String(cString: text), path)
    }

    /// Calls `body` with the texts as C strings, which are valid during the call only.
    static func withCStrings<R>(_ texts: [String], _ body: ([UnsafePointer<CChar>?]) -> R) -> R {
        let copies = texts.map { strdup($0) }
        defer { for copy in copies { free(copy) } }
        return body(copies.map { UnsafePointer($0) })
    }
}

extension [UInt8] {
    func withChars<R>(_ body: (UnsafePointer<CChar>?) -> R) -> R { self[...].withChars(body) }
}

extension ArraySlice<UInt8> {
    func withChars<R>(_ body: (UnsafePointer<CChar>?) -> R) -> R {
        withUnsafeBytes { body($0.assumingMemoryBound(to: CChar.self).baseAddress) }
    }
}
