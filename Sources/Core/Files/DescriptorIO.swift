import StarlingLibC

/// Reads and writes on a blocking file descriptor, retrying after `EINTR` and partial transfers.
///
/// Without an `offset`, a call uses and advances the descriptor's position. After a failure, `errno` has the reason.
package enum DescriptorIO {
    /// Reads between one and `count` bytes, or none at the end of the file. Returns nil after an error.
    static func readAvailable(_ descriptor: Int32, upTo count: Int) -> [UInt8]? {
        readBytes(descriptor, minimum: min(1, count), maximum: count, at: nil)
    }

    /// Reads `count` bytes, or fewer at the end of the file. Returns nil after an error.
    package static func readFully(_ descriptor: Int32, count: Int, at offset: Int? = nil) -> [UInt8]? {
        readBytes(descriptor, minimum: count, maximum: count, at: offset)
    }

    /// Writes all bytes. Returns false after an error.
    package static func writeFully(_ descriptor: Int32, _ bytes: ArraySlice<UInt8>, at offset: Int? = nil) -> Bool {
        let written = bytes.withUnsafeBytes { buffer in
            transfer(atLeast: buffer.count) { done in
                let start = buffer.baseAddress?.advanced(by: done)
                guard let offset else { return write(descriptor, start, buffer.count - done) }
                return pwrite(descriptor, start, buffer.count - done, off_t(offset &+ done))
            }
        }
        return written == bytes.count
    }

    private static func readBytes(_ descriptor: Int32, minimum: Int, maximum: Int, at offset: Int?) -> [UInt8]? {
        var count: Int?
        let bytes = [UInt8](unsafeUninitializedCapacity: maximum) { buffer, filled in
            count = transfer(atLeast: minimum) { done in
                let start = buffer.baseAddress?.advanced(by: done)
                guard let offset else { return read(descriptor, start, maximum - done) }
                return pread(descriptor, start, maximum - done, off_t(offset &+ done))
            }
            filled = count ?? 0
        }
        return count == nil ? nil : bytes
    }

    /// Repeats a system call until it has transferred `count` bytes, or the file has ended. Returns nil after an error.
    private static func transfer(atLeast count: Int, _ call: (_ done: Int) -> Int) -> Int? {
        var done = 0
        while done < count {
            let result = call(done)
            if result == 0 { break }
            if result > 0 { done += result } else if errno != EINTR { return nil }
        }
        return done
    }
}
