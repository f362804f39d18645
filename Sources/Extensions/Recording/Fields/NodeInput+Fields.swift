import StarlingAdmission
import StarlingBitTorrent
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingNodeCore
import StarlingNodeLists
import StarlingPeerBook

extension NodeInput {
    /// - Throws: for a command that has no encoding.
    func write(to out: FieldWriter) throws(UnrecordableCommand) {
        switch self {
        case .start: out.byte(0)
        case .datagram(let bytes, let source): out.byte(1).bytes(bytes).put(source)
        case .accepted(let id, let source): out.byte(2).put(id).put(source)
        case .dialFailed(let id): out.byte(3).put(id)
        case .dialPostponed(let id): out.byte(4).put(id)
        case .connection(let id, let events): out.byte(5).put(id).put(events)
        case .written(let id, let bytes): out.byte(6).put(id).put(bytes)
        case .jobCompleted(let id): out.byte(7).put(id.rawValue)
        case .resolved(let lookup, let addresses): out.byte(8).put(lookup.number).put(addresses)
        case .textsResolved(let lookup, let texts): out.byte(9).put(lookup.number).put(lookup.name).put(texts)
        case .multicast(let bytes, let source): out.byte(10).bytes(bytes).put(source)
        case .addPeer(let node): out.byte(11).put(node)
        case .removePeer(let id): out.byte(12).put(id)
        case .trust(let id, let isTrusted): out.byte(13).put(id).put(isTrusted)
        case .command(let name, let payload): try Self.write(command: payload, for: name, to: out)
        case .reach(let input): out.byte(21).put(input)
        case .expect(let id, let addresses): out.byte(32).put(id).put(addresses)
        case .setAdmissionPolicy(let policy): out.byte(34).put(AdmissionGate.Command.setPolicy(policy))
        case .revoke(let revocation, let receiver): out.byte(34).put(AdmissionGate.Command.revoke(revocation, receiver))
        case .setRecordEntry(let key, let rlp): out.byte(35).put(key).bytes(rlp)
        case .seedDiscovery(let id): out.byte(39).put(id)
        case .arrived(let id, let arrival):
            out.byte(64).put(id).put(arrival.bytes).put(arrival.duration).put(arrival.isPartial).put(arrival.roundTrip)
        case .changeBans(.ban(let target, let duration)): out.byte(65).put(target.description).put(duration)
        case .changeBans(.lift(let target)): out.byte(66).put(target.description)
        case .findNode(let id): out.byte(40).put(id)
        case .socket(let input): out.byte(36).put(input)
        case .controlSent(let bytes): out.byte(16).put(bytes)
        case .clockSet(let offset): out.byte(17).put(offset)
        case .deadlineReached: out.byte(18)
        case .stop: out.byte(19)
        }
    }

    static func read(from fields: inout FieldReader, pending: inout PendingEffects) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .start
        case 1: try .datagram(fields.bytes(), from: fields.take())
        case 2: try .accepted(fields.take(), from: fields.take())
        case 3: try .dialFailed(fields.take())
        case 4: try .dialPostponed(fields.take())
        case 5: try .connection(fields.take(), fields.take())
        case 6: try .written(fields.take(), bytes: fields.take())
        case 7: try .jobCompleted(JobID(rawValue: fields.take()))
        case 8: try .resolved(pending.takeLookup(fields.take()), fields.take())
        case 9: try .textsResolved(pending.takeLookup(fields.take(), name: fields.take()), fields.take([String]?.self))
        case 10: try .multicast(fields.bytes(), from: fields.take())
        case 11: try .addPeer(fields.take())
        case 12: try .removePeer(fields.take())
        case 13: try .trust(fields.take(), fields.take())
        case 14: try .command(fields.take(), ChainCommand.read(from: &fields))
        case 15: try .command(fields.take(), fields.take(RelayCommand<RawMessage>.self))
        case 16: try .controlSent(fields.take())
        case 17: try .clockSet(offset: fields.take())
        case 18: .deadlineReached
        case 19: .stop
        case 20: try .command(fields.take(), ChainCommand.submit(Submission(batch: fields.take(), ReplyTo { _ in })))
        case 21: try .reach(fields.take())
        case 22:
            try .command(
                fields.take(), ChainCommand.submit(Submission(batch: fields.take(), isRestored: true, ReplyTo { _ in }))
            )
        case 32: try .expect(fields.take(), at: fields.take())
        case 33: try .command(fields.take(), ChainCommand.submit(Submission(checked: fields.take(), ReplyTo { _ in })))
        case 34: try Self(fields.take(AdmissionGate.Command.self))
        case 35: try .setRecordEntry(fields.take(), rlp: fields.bytes())
        case 36: try .socket(fields.take())
        case 37: try .command(.sockets, fields.take(ContentCommand.self))
        case 38: try .command(fields.take(), ChainCommand.historyStored)
        case 39: try .seedDiscovery(fields.take())
        case 40: try .findNode(fields.take())
        case 64:
            try .arrived(
                fields.take(),
                Arrival(
                    bytes: fields.take(), duration: fields.take(), isPartial: fields.take(), roundTrip: fields.take()))
        case 65: try .changeBans(.ban(required(BanTarget(fields.take(String.self))), fields.take()))
        case 66: try .changeBans(.lift(required(BanTarget(fields.take(String.self)))))
        case 80: try .command(fields.take(), ChainCommand.awaitReady(after: fields.take(), ReplyTo { _ in }))
        case 48: try .command(fields.take(), ChainCommand.allowSenders(fields.take()))
        case 81: try .command(fields.take(), ChainCommand.dropOnReorganization(fields.take()))
        case 82: try .command(fields.take(), ChainCommand.diskLow(fields.take()))
        case 49: try .command(fields.take(), ChainCommand.resumeSigning(isForced: fields.take(), ReplyTo { _ in }))
        default: throw MalformedField()
        }
    }
}

/// A command of an application's own capability, or of a development chain.
struct UnrecordableCommand: Error, CustomStringConvertible {
    let type: any Sendable.Type
    let recipient: CapabilityName

    var description: String { "a command of type \(type) to \(recipient) can't be recorded" }
}

extension NodeInput {
    /// Has one case for each kind of `RecordedHost`.
    fileprivate static func write(
        command: any Sendable, for name: CapabilityName, to out: FieldWriter
    ) throws(UnrecordableCommand) {
        switch command {
        case let command as ChainCommand: try command.write(for: name, to: out)
        case let command as RelayCommand<RawMessage>: out.byte(15).put(name).put(command)
        case let command as ContentCommand: out.byte(37).put(command)
        default: throw UnrecordableCommand(type: type(of: command), recipient: name)
        }
    }

    fileprivate init(_ command: AdmissionGate.Command) {
        switch command {
        case .setPolicy(let policy): self = .setAdmissionPolicy(policy)
        case .revoke(let revocation, let receiver): self = .revoke(revocation, receiver)
        }
    }
}

extension ChainCommand {
    fileprivate func write(for name: CapabilityName, to out: FieldWriter) throws(UnrecordableCommand) {
        switch self {
        case .submit(let submission):
            switch submission.kind {
            case .single: out.byte(14).put(name).byte(0).put(submission.transactions[0])
            case .batch(let isRestored): out.byte(isRestored ? 22 : 20).put(name).put(submission.transactions)
            case .checked(let check): out.byte(33).put(name).put(check)
            case .impersonated: throw UnrecordableCommand(type: DevelopmentCommand.self, recipient: name)
            }
        case .request(let request, _): out.byte(14).put(name).byte(1).put(request)
        case .call(let call): out.byte(14).put(name).byte(2).put(call.method).put(call.arguments)
        case .follow(let hash, let blocks, _): out.byte(14).put(name).byte(3).put(hash).put(blocks)
        case .allowSenders(let senders): out.byte(48).put(name).put(senders)
        case .awaitReady(let count, _): out.byte(80).put(name).put(count)
        case .dropOnReorganization(let hashes): out.byte(81).put(name).put(hashes)
        case .diskLow(let isLow): out.byte(82).put(name).put(isLow)
        case .resumeSigning(let isForced, _): out.byte(49).put(name).put(isForced)
        case .historyStored: out.byte(38).put(name)
        case .development: throw UnrecordableCommand(type: DevelopmentCommand.self, recipient: name)
        }
    }

    /// Reads one of the commands with tag 14.
    fileprivate static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .submit(Submission(fields.take(), ReplyTo { _ in }))
        case 1: try .request(fields.take(), ReplyTo { _ in })
        case 2: try .call(ConsensusCall(fields.take(), fields.take(), ReplyTo { _ in }))
        case 3: try .follow(fields.take(), fields.take(), ReplyTo { _ in })
        default: throw MalformedField()
        }
    }
}
