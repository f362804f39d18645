import Chain
import DevP2P
import EthNode
import NodeCore
import NodeLists
import NodeRecord
import Primitives
import Reach
import StarlingAdmission
import StarlingContent
import StarlingSockets

extension NodeInput {
    /// Why the input can't be written; nil if it can. A command is a value of any type, and only some have an encoding.
    var obstacle: String? {
        guard case .command(let name, let command) = self else { return nil }
        let kind: Any.Type = type(of: command)
        if kind == EthCommand.self || kind == SubmissionBatch.self || kind == RelayCommand<RawMessage>.self
            || kind == ReachInput.self || kind == TrustedAddresses.self || kind == CheckedSubmission.self
            || kind == AdmissionGate.Command.self || kind == RecordEntry.self || kind == SocketInput.self
            || kind == ContentCommand.self || kind == HistoryStored.self
        {
            return nil
        }
        return "a command of type \(kind) to \(name) can't be recorded"
    }

    /// Writes an input that has no `obstacle`.
    func write(to out: FieldWriter) {
        switch self {
        case .start: out.byte(0)
        case .datagram(let bytes, let source): out.byte(1).bytes(bytes).put(source)
        case .accepted(let id, let source): out.byte(2).put(id).put(source)
        case .dialFailed(let id): out.byte(3).put(id)
        case .dialPostponed(let id): out.byte(4).put(id)
        case .connection(let id, let events): out.byte(5).put(id).put(events)
        case .congested(let id, let isCongested): out.byte(6).put(id).put(isCongested)
        case .jobCompleted(let id): out.byte(7).put(id.rawValue)
        case .resolved(let lookup, let addresses): out.byte(8).put(lookup.number).put(addresses)
        case .textsResolved(let lookup, let texts): out.byte(9).put(lookup.number).put(lookup.name).put(texts)
        case .multicast(let bytes, let source): out.byte(10).bytes(bytes).put(source)
        case .addPeer(let node): out.byte(11).put(node)
        case .removePeer(let id): out.byte(12).put(id)
        case .trust(let id, let isTrusted): out.byte(13).put(id).put(isTrusted)
        case .command(let name, let command as EthCommand): out.byte(14).put(name).put(command)
        case .command(let name, let command as RelayCommand<RawMessage>): out.byte(15).put(name).put(command)
        case .command(let name, let batch as SubmissionBatch): out.byte(batch.isRestored ? 22 : 20).put(name).put(batch)
        case .command(let name, let submission as CheckedSubmission): out.byte(33).put(name).put(submission)
        case .command(_, let input as ReachInput): out.byte(21).put(input)
        case .command(_, let node as TrustedAddresses): out.byte(32).put(node.id).put(node.addresses)
        case .command(_, let command as AdmissionGate.Command): out.byte(34).put(command)
        case .command(_, let entry as RecordEntry): out.byte(35).put(entry.key).bytes(entry.rlp)
        case .command(_, let input as SocketInput): out.byte(36).put(input)
        case .command(_, let command as ContentCommand): out.byte(37).put(command)
        case .command(let name, is HistoryStored): out.byte(38).put(name)
        case .command: preconditionFailure("the recorder stops at other commands")
        case .controlSent(let bytes): out.byte(16).put(bytes)
        case .clockSet(let offset): out.byte(17).put(offset)
        case .deadlineReached: out.byte(18)
        case .stop: out.byte(19)
        }
    }

    static func read(from fields: inout FieldReader, answering open: inout OpenEffects) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .start
        case 1: try .datagram(fields.bytes(), from: fields.take())
        case 2: try .accepted(fields.take(), from: fields.take())
        case 3: try .dialFailed(fields.take())
        case 4: try .dialPostponed(fields.take())
        case 5: try .connection(fields.take(), fields.take())
        case 6: try .congested(fields.take(), fields.take())
        case 7: try .jobCompleted(JobID(rawValue: fields.take()))
        case 8: try .resolved(open.takeLookup(fields.take()), fields.take())
        case 9: try .textsResolved(open.takeLookup(fields.take(), name: fields.take()), fields.take([String]?.self))
        case 10: try .multicast(fields.bytes(), from: fields.take())
        case 11: try .addPeer(fields.take())
        case 12: try .removePeer(fields.take())
        case 13: try .trust(fields.take(), fields.take())
        case 14: try .command(fields.take(), fields.take(EthCommand.self))
        case 15: try .command(fields.take(), fields.take(RelayCommand<RawMessage>.self))
        case 16: try .controlSent(fields.take())
        case 17: try .clockSet(offset: fields.take())
        case 18: .deadlineReached
        case 19: .stop
        case 20: try .command(fields.take(), fields.take(SubmissionBatch.self))
        case 21: try .reach(fields.take())
        case 22: try .command(fields.take(), SubmissionBatch(fields.take(), isRestored: true, ReplyTo { _ in }))
        case 32: try .command(TrustedAddresses.name, TrustedAddresses(fields.take(), fields.take()))
        case 33: try .command(fields.take(), fields.take(CheckedSubmission.self))
        case 34: try .command(AdmissionGate.name, fields.take(AdmissionGate.Command.self))
        case 35: try .command(RecordEntry.name, RecordEntry(fields.take(), rlp: fields.bytes()))
        case 36: try .command(.sockets, fields.take(SocketInput.self))
        case 37: try .command(.sockets, fields.take(ContentCommand.self))
        case 38: try .command(fields.take(), HistoryStored())
        default: throw MalformedField()
        }
    }
}
