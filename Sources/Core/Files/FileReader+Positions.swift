import StarlingLibC

// Random access.
extension FileReader {
    /// Reads `count` bytes of an uncompressed regular file at an offset, or fewer at its end.
    package func read(_ count: Int, at position: Int) throws(InputError) -> [UInt8] {
        let wanted = max(0, min(count, (plainSize ?? 0) - position))
        guard let bytes = DescriptorIO.readFully(file.number, count: wanted, at: position) else {
            throw InputError(kind, path, number: errno)
        }
        return bytes
    }

    /// Copies compressed or piped input to an unlinked temporary file, and returns a reader of that file, for random
    /// access.
    ///
    /// - Parameter start: the bytes already read. If it is empty, nothing is copied.
    package mutating func copied(after start: [UInt8]) throws(InputError) -> FileReader {
        let folder = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        var name = Array("\(folder)/starling-XXXXXX".utf8CString)
        let descriptor = mkstemp(&name)
        guard descriptor >= 0 else {
            throw InputError(kind, path, "can't be copied to \(folder): \(InputError.words(errno))")
        }
        unlink(name)
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        do throws(InputError) {
            var piece = start
            while !piece.isEmpty {
                let failure = OutputDescriptor(descriptor).write(piece).error
                guard failure == 0 else {
                    throw InputError(
                        kind, path,
                        "can't be copied to \(folder): \(InputError.words(failure)); set TMPDIR to a directory with more free space"
                    )
                }
                piece = try read(upTo: Self.pieceBytes)
            }
        } catch {
            close(descriptor)
            throw error
        }
        lseek(descriptor, 0, SEEK_SET)
        return FileReader(path, kind, copy: OpenFile(descriptor))
    }
}
