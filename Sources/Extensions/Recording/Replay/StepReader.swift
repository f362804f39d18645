import StarlingNodeCore
import StarlingSansIO

/// Groups the interleaved entries of a node's threads into steps.
package struct StepReader {
    package enum Ending: Equatable, Sendable {
        /// The node shut down cleanly.
        case stopped
        /// The process crashed, was killed, or is still running.
        case open
        /// Recording stopped for this reason, while the node kept running.
        case abandoned(String)
    }

    package let header: RecordingHeader
    /// Nil until the last entry was read.
    package private(set) var ending: Ending?
    var pending = PendingEffects()
    private(set) var entries: EntryReader
    /// The steps in progress, by requester.
    private var running: [UInt64: RecordedStep]
    private var time: Instant
    private var count = 0

    /// Opens a recording, and reads its header.
    package init(path: String) throws(RecordingError) {
        var entries = try EntryReader(path: path)
        guard var fields = try entries.next(), (try? fields.take(EntryKind.self)) == .header,
            let header = try? fields.take(RecordingHeader.self)
        else { throw entries.corruptionError }
        (self.entries, self.header, time) = (entries, header, header.start)
        running = [RecordingFormat.home: RecordedStep(time: header.start, work: .opening)]
    }

    /// The fraction of the file that has been read; nil for a pipe.
    package var progress: Double? { entries.progress }

    /// The next step. The unfinished ones come last: one of them has crashed or hangs, unless the process was killed.
    mutating func next() throws(RecordingError) -> RecordedStep? {
        while ending == nil {
            guard var fields = try entries.next() else {
                ending = .open
                break
            }
            do throws(MalformedField) {
                if let requester = try add(&fields) { return try required(remove(requester, isFinished: true)) }
            } catch {
                throw entries.corruptionError
            }
        }
        if case .abandoned = ending { return nil }
        return running.keys.min().flatMap { remove($0, isFinished: false) }
    }

    private mutating func remove(_ requester: UInt64, isFinished: Bool) -> RecordedStep? {
        guard var step = running.removeValue(forKey: requester) else { return nil }
        count += 1
        (step.number, step.time, step.isFinished) = (count, time, isFinished)
        return step
    }

    /// - Returns: the requester whose step ends with this entry.
    private mutating func add(_ fields: inout FieldReader) throws(MalformedField) -> UInt64? {
        let home = RecordingFormat.home
        switch try fields.take(EntryKind.self) {
        case .header: throw MalformedField()
        case .input:
            guard running[home] == nil else { throw MalformedField() }
            time = Instant(nanoseconds: try header.start.nanoseconds &+ fields.take(Int64.self))
            running[home] = RecordedStep(time: time, work: .input(try .read(from: &fields, pending: &pending)))
        case .handled:
            running[home]?.effects = try fields.take([EffectDigest].self)
            running[home]?.deadline = try fields.take(Instant.self)
            return home
        case .jobBegan:
            let id = try fields.number()
            running[id] = RecordedStep(time: time, work: .job(id, try pending.takeJob(id)))
        case .jobEnded: return try fields.number()
        case .response:
            let (requester, request) = try (fields.number(), fields.number())
            try required(running[requester]?.responses.add(fields, to: request))
        case .end: ending = try fields.take(String?.self).map(Ending.abandoned) ?? .stopped
        }
        return nil
    }
}
