import StarlingLibC

/// A compression format, with its magic bytes and the system program that decompresses it.
struct Packing: Sendable {
    let magic: [UInt8]
    let program: String
    /// The Debian package with the program.
    let package: String

    static let all = [
        Packing(magic: [0x1f, 0x8b], program: "gzip", package: "gzip"),
        Packing(magic: [0xfd] + Array("7zXZ".utf8) + [0], program: "xz", package: "xz-utils"),
        Packing(magic: [0x28, 0xb5, 0x2f, 0xfd], program: "zstd", package: "zstd"),
        Packing(magic: Array("BZh".utf8), program: "bzip2", package: "bzip2"),
        Packing(magic: [0x04, 0x22, 0x4d, 0x18], program: "lz4", package: "lz4"),
    ]
}

/// A decompressor running as a child process. Releasing this object closes its pipes, and waits for it to exit.
///
/// Only one thread uses it at a time.
final class Unpacker: Sendable {
    /// The parent's end of the child's standard input. It is a socket, so that `MSG_NOSIGNAL` can suppress SIGPIPE if
    /// the child has exited.
    private let input: Int32
    private let output: Int32
    private let process: ChildProcess

    /// Starts the format's decompressor. On failure, returns nil and sets `errno`: `ENOENT` if it isn't installed.
    init?(_ packing: Packing) {
        var (toProgram, fromProgram): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        guard socketpair(AF_UNIX, Self.stream, 0, &toProgram) == 0, pipe(&fromProgram) == 0 else {
            for descriptor in toProgram + fromProgram where descriptor >= 0 { close(descriptor) }
            return nil
        }
        for descriptor in toProgram + fromProgram { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
        defer {
            close(toProgram[1])
            close(fromProgram[1])
        }
        do {
            // Standard error is discarded, because the caller reports a damaged file itself.
            process = try ChildProcess([packing.program, "-dc"], input: toProgram[1], output: fromProgram[1])
        } catch {
            close(toProgram[0])
            close(fromProgram[0])
            errno = error.code
            return nil
        }
        (input, output) = (toProgram[0], fromProgram[0])
    }

    deinit {
        close(input)
        close(output)
        process.wait()
    }

    #if canImport(Glibc)
        private static let stream = Int32(SOCK_STREAM.rawValue)
    #else
        private static let stream = SOCK_STREAM
    #endif
    private static let flags = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)

    /// Returns the next decompressed bytes; empty at the end, and nil, with `errno` set, after a read error.
    ///
    /// - Parameters:
    ///   - packed: compressed bytes that aren't yet written to the child.
    ///   - more: reads more compressed bytes; returns an empty array at the end, and nil after an error.
    func read(upTo count: Int, _ packed: inout ArraySlice<UInt8>, more: () -> [UInt8]?) -> [UInt8]? {
        while true {
            var states = [
                pollfd(fd: output, events: Int16(POLLIN), revents: 0),
                pollfd(fd: input, events: Int16(POLLOUT), revents: 0),
            ]
            guard poll(&states, 2, -1) >= 0 else {
                if errno == EINTR { continue }
                return nil
            }
            if states[0].revents != 0 { return DescriptorIO.readAvailable(output, upTo: count) }
            if packed.isEmpty {
                guard let piece = more() else { return nil }
                packed = piece[...]
            }
            guard !packed.isEmpty else {
                // Signal the end of the input, then wait only for the remaining output.
                shutdown(input, Int32(SHUT_WR))
                return DescriptorIO.readAvailable(output, upTo: count)
            }
            let written = packed.withUnsafeBytes { send(input, $0.baseAddress, $0.count, Self.flags) }
            if written > 0 {
                packed = packed.dropFirst(written)
            } else if errno != EAGAIN, errno != EINTR {
                // The child has exited early. Its output and exit status tell why.
                return DescriptorIO.readAvailable(output, upTo: count)
            }
        }
    }

    /// Waits for the child to exit. Returns whether the compressed input was complete and intact.
    func hasSucceeded() -> Bool { process.wait() == .exit(0) }
}
