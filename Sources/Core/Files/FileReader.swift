import StarlingLibC

/// Reads a file, a pipe, a device or standard input (`-`) sequentially. Compressed input is detected by its magic
/// bytes, not its name, and is decompressed on the fly if its `InputKind` allows that.
package struct FileReader: Sendable {
    /// The chunk size for reading a pipe or a compressed file.
    static let pieceBytes = 64 << 10

    let kind: InputKind
    let path: String
    let file: OpenFile
    private let unpacker: Unpacker?
    /// Bytes that were read from the file, but not yet returned or passed to the decompressor.
    private var waiting: ArraySlice<UInt8> = []
    private var isAtEnd = false

    /// Opens a file, and reads its first bytes.
    package init(_ path: String, _ kind: InputKind) throws(InputError) {
        (self.path, self.kind) = (path, kind)
        file = try OpenFile(path, kind)
        // The longest magic number has six bytes, and a pipe may deliver them one at a time.
        while waiting.count < 6 {
            guard let more = DescriptorIO.readAvailable(file.number, upTo: Self.pieceBytes) else {
                throw InputError(kind, path, number: errno)
            }
            guard !more.isEmpty else { break }
            waiting += more
        }
        guard !waiting.starts(with: [0x50, 0x4b, 3, 4]) else {
            throw InputError(kind, path, "is a zip archive; extract it first")
        }
        // A password may begin with bzip2's magic bytes, which are letters.
        guard kind != .password, let packing = Packing.all.first(where: { [waiting] in waiting.starts(with: $0.magic) })
        else {
            unpacker = nil
            return
        }
        guard kind.mayBeCompressed else {
            throw InputError(kind, path, "is compressed with \(packing.program); decompress it first")
        }
        unpacker = Unpacker(packing)
        guard unpacker != nil else {
            throw InputError(
                kind, path,
                errno == ENOENT
                    ? "is compressed, and \(packing.program) isn't installed: "
                        + "install the package \(packing.package), or decompress the file first"
                    : "can't be decompressed: \(InputError.words(errno))")
        }
    }

    /// Checks that a file can be opened, without reading it.
    ///
    /// Pipes and devices aren't opened, because that could block or consume their data.
    package static func check(_ path: String, _ kind: InputKind) throws(InputError) {
        var status = stat()
        let isThere = path == "-" || stat(path, &status) == 0
        guard isThere else { throw InputError(kind, path, number: errno) }
        if path != "-", [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT) { _ = try OpenFile(path, kind) }
    }

    /// - Parameter copy: an open file, read from its beginning.
    init(_ path: String, _ kind: InputKind, copy: OpenFile) {
        (self.path, self.kind, file, unpacker) = (path, kind, copy, nil)
    }

    /// The size of an uncompressed regular file, which allows random access; nil for any other input.
    package var plainSize: Int? { unpacker == nil ? file.size : nil }

    /// The fraction of the file that was read, from 0 to 1; nil for a pipe or a device.
    package var progress: Double? {
        file.size.map { min(1, Double(file.position - waiting.count) / Double(max(1, $0))) }
    }

    /// Reads between one and `count` bytes, or none at the end of the input.
    package mutating func read(upTo count: Int) throws(InputError) -> [UInt8] {
        guard !isAtEnd else { return [] }
        guard let unpacker else {
            guard waiting.isEmpty else {
                defer { waiting = waiting.dropFirst(count) }
                return Array(waiting.prefix(count))
            }
            guard let bytes = DescriptorIO.readAvailable(file.number, upTo: count) else {
                throw InputError(kind, path, number: errno)
            }
            return bytes
        }
        let file = file
        guard
            let bytes = unpacker.read(
                upTo: count, &waiting, more: { DescriptorIO.readAvailable(file.number, upTo: Self.pieceBytes) })
        else { throw InputError(kind, path, number: errno) }
        guard !bytes.isEmpty || unpacker.hasSucceeded() else {
            throw InputError(kind, path, "is compressed, and is damaged or truncated")
        }
        isAtEnd = bytes.isEmpty
        return bytes
    }

    /// Reads up to the end.
    ///
    /// - Parameter isWanted: inspects the first chunk, to avoid reading all of a wrong file. If it returns false, only
    ///   that chunk is returned.
    /// - Throws: also if the input exceeds `InputKind.maxBytes`. For an uncompressed regular file, that is checked
    ///   before reading.
    package mutating func readAll(
        _ isWanted: (_ start: [UInt8]) throws(InputError) -> Bool = { _ in true }
    ) throws(InputError) -> [UInt8] {
        if let size = plainSize, size > kind.maxBytes { throw .tooLarge(kind, path) }
        var all: [UInt8] = []
        while true {
            let piece = try read(
                upTo: plainSize != nil ? max(Self.pieceBytes, min(all.count, 16 << 20)) : Self.pieceBytes)
            if all.isEmpty, try !isWanted(piece) { return piece }
            guard !piece.isEmpty else { return all }
            all += piece
            guard all.count <= kind.maxBytes else { throw .tooLarge(kind, path) }
        }
    }
}
