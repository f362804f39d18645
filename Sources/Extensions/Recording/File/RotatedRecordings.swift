import Foundation
import StarlingFiles

/// The rotated recordings of earlier runs: NAME.1, NAME.2 and so on, the newest with the highest number.
struct RotatedRecordings {
    let path: String

    /// Keeps a node in a restart loop from filling the disk.
    static let maxCount = 9

    private enum State { case absent, foreign, inUse, closed, crashed }

    /// Renames the recording at `path` to the next number. Other kinds of files are never renamed or removed.
    func rotate() throws(RecordingError) {
        switch Self.state(of: path) {
        case .absent: return
        case .foreign: throw .notARecording(path: path)
        case .inUse: throw .inUse(path: path)
        case .closed, .crashed: break
        }
        let numbers = try numbers()
        guard rename(path, "\(path).\((numbers.last ?? 0) + 1)") == 0 else {
            throw .unwritable(path: path, reason: InputError.words(errno))
        }
        let older = numbers.map { "\(path).\($0)" }.map { (path: $0, state: Self.state(of: $0)) }.filter {
            [.closed, .crashed].contains($0.state)
        }
        guard older.count >= Self.maxCount else { return }
        // In a series of crashes, the first recordings show the cause and the last ones the current state.
        unlink((older.first { $0.state == .closed } ?? older[older.count / 2]).path)
    }

    private func numbers() throws(RecordingError) -> [Int] {
        let file = UserPath(path)
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: file.directory) else {
            throw .unwritable(path: path, reason: "its directory can't be listed")
        }
        let prefix = file.name + "."
        return names.filter { $0.hasPrefix(prefix) }.compactMap { UInt32($0.dropFirst(prefix.count)) }.map { Int($0) }
            .sorted()
    }

    private static func state(of path: String) -> State {
        var status = stat()
        guard lstat(path, &status) == 0 else { return .absent }
        let descriptor = status.st_mode & S_IFMT == S_IFREG ? open(path, O_RDONLY | O_CLOEXEC) : -1
        guard descriptor >= 0 else { return .foreign }
        defer { close(descriptor) }
        if flock(descriptor, LOCK_SH | LOCK_NB) != 0, errno == EWOULDBLOCK { return .inUse }
        var start = [UInt8](repeating: 0, count: RecordingFormat.closedOffset + 1)
        let count = read(descriptor, &start, RecordingFormat.closedOffset + 1)
        // A crash right after creating the file leaves it empty.
        guard count == 0 || start.starts(with: RecordingFormat.magic) else { return .foreign }
        return count > 0 && start[RecordingFormat.closedOffset] == 0 ? .crashed : .closed
    }
}
