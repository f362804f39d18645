import DevP2P
import NodeCore
import SansIO

/// Sorts the entries of a record, in which the threads of a node are interleaved, into whole steps.
package struct StepReader {
    package enum Ending: Equatable, Sendable {
        /// The node was stopped in order.
        case stopped
        /// The process has died, or is still running.
        case open
        /// Recording has stopped for this reason, and the node went on.
        case abandoned(String)
    }

    package let header: RecordHeader
    /// Nil until the last entry was read.
    package private(set) var ending: Ending?
    var open = OpenEffects()
    private(set) var entries: EntryReader
    /// By asker.
    private var running: [UInt64: RecordedStep]
    private var time: Instant
    private var count = 0

    /// Opens a record, and reads its header.
    package init(path: String) throws(RecordError) {
        var entries = try EntryReader(path: path)
        guard var fields = try entries.next(), (try? fields.take(EntryKind.self)) == .header,
            let header = try? fields.take(RecordHeader.self)
        else { throw entries.damage }
        (self.entries, self.header, time) = (entries, header, header.start)
        running = [RecordFormat.home: RecordedStep(time: header.start, work: .opening)]
    }

    /// The share of the file that was read; nil for a pipe.
    package var progress: Double? { entries.progress }

    /// The next step. The unfinished ones come last: one of them has crashed or hangs, unless the process was killed.
    mutating func next() throws(RecordError) -> RecordedStep? {
        while ending == nil {
            guard var fields = try entries.next() else {
                ending = .open
                break
            }
            do throws(MalformedField) {
                if let asker = try add(&fields) { return try required(remove(asker, isFinished: true)) }
            } catch {
                throw entries.damage
            }
        }
        if case .abandoned = ending { return nil }
        return running.keys.min().flatMap { remove($0, isFinished: false) }
    }

    private mutating func remove(_ asker: UInt64, isFinished: Bool) -> RecordedStep? {
        guard var step = running.removeValue(forKey: asker) else { return nil }
        count += 1
        (step.number, step.time, step.isFinished) = (count, time, isFinished)
        return step
    }

    /// - Returns: the asker whose step ends with this entry.
    private mutating func add(_ fields: inout FieldReader) throws(MalformedField) -> UInt64? {
        let home = RecordFormat.home
        switch try fields.take(EntryKind.self) {
        case .header: throw MalformedField()
        case .input:
            guard running[home] == nil else { throw MalformedField() }
            time = Instant(nanoseconds: try header.start.nanoseconds &+ fields.take(Int64.self))
            running[home] = RecordedStep(time: time, work: .input(try .read(from: &fields, answering: &open)))
        case .handled:
            running[home]?.effects = try fields.take([EffectMark].self)
            running[home]?.deadline = try fields.take(Instant.self)
            return home
        case .jobBegan:
            let id = try fields.number()
            running[id] = RecordedStep(time: time, work: .job(id, try open.takeJob(id)))
        case .jobEnded: return try fields.number()
        case .answer:
            let (asker, question) = try (fields.number(), fields.number())
            try required(running[asker]?.answers.add(fields, to: question))
        case .end: ending = try fields.take(String?.self).map(Ending.abandoned) ?? .stopped
        }
        return nil
    }
}
