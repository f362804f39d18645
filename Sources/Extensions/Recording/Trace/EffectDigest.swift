import StarlingDevP2P
import StarlingEthNode
import StarlingNAT
import StarlingNodeCore
import StarlingNodeLists
import StarlingPeerBook
import StarlingStorage

/// The recorded form of an effect, which is enough to detect a divergence.
struct EffectDigest: Equatable {
    enum Kind: UInt8, Field {
        case sendDatagram, dial, send, disconnect, demandAnswer, pause, resume, resolve, resolveTexts, sendMulticast,
            run, reply, event
    }

    let kind: Kind
    let digest: UInt64
}

extension EffectDigest: Field {
    func write(to out: FieldWriter) { out.byte(kind.rawValue).number(digest) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(kind: fields.take(), digest: fields.take())
    }
}

extension EffectDigest {
    /// - Parameter out: a scratch buffer.
    init(_ effect: KernelEffect, using out: FieldWriter) {
        out.clear()
        switch effect {
        case .sendDatagram(let bytes, let endpoint): self.init(.sendDatagram, out.bytes(bytes).put(endpoint))
        case .dial(let id, let endpoint, let key): self.init(.dial, out.put(id).put(endpoint).put(key))
        case .send(let id, let messages): self.init(kind: .send, digest: Self.digest(messages, to: id))
        case .disconnect(let id, let reason): self.init(.disconnect, out.put(id).put(reason))
        case .demandAnswer(let id): self.init(.demandAnswer, out.put(id))
        case .pause(let id): self.init(.pause, out.put(id))
        case .resume(let id): self.init(.resume, out.put(id))
        case .resolve(let lookup): self.init(.resolve, out.put(lookup.number).put(lookup.host))
        case .resolveTexts(let lookup): self.init(.resolveTexts, out.put(lookup.number).put(lookup.name))
        case .sendMulticast(let bytes): self.init(.sendMulticast, out.bytes(bytes))
        case .run(let id, let job):
            self.init(.run, job.name.withUTF8Buffer { out.number(id.rawValue).bytes(UnsafeRawBufferPointer($0)) })
        // The reply's value is captured in a closure, so it can't be hashed.
        case .reply: self.init(.reply, out)
        case .event(let event): self.init(.event, Self.write(event, to: out))
        // The format stores these as events.
        case .topicEvent(let event, _): self.init(.event, Self.write(NodeEvent(event), to: out))
        case .reach: self.init(.event, out.byte(6).put(ReachCapability.name))
        case .socket(let effect): self.init(.event, effect.writeDigestInput(to: out.byte(13)))
        }
    }

    private init(_ kind: Kind, _ out: FieldWriter) { self.init(kind: kind, digest: Digest.of(out.written)) }

    private static func digest(_ messages: [OutboundMessage], to id: ConnectionID) -> UInt64 {
        var digest = Digest().adding(id.rawValue)
        for message in messages {
            digest = digest.adding(UInt64(message.capability) << 8 | UInt64(message.id)).adding(message.payload)
        }
        return digest.value
    }

    /// Omits human-readable messages, so that editing one while debugging doesn't invalidate a recording.
    private static func write(_ event: NodeEvent, to out: FieldWriter) -> FieldWriter {
        switch event {
        case .peerConnected(let peer, let names): out.byte(0).put(peer.id).put(names)
        case .peerDisconnected(let peer, let cause): out.byte(1).put(peer.id).put(cause)
        case .connectionRefused(let endpoint, _): out.byte(2).put(endpoint)
        case .offence(let peer, let offence): out.byte(3).put(peer.id).put(offence)
        case .peerBook(let decision): out.byte(4).put(decision.kind.rawValue).put(decision.node).put(decision.score)
        case .capability(let name, let payload):
            switch ChainEvent(payload: payload) {
            case .chain(let event): write(event, to: out.byte(5))
            case .localTransactions, .pluginFailed, .engine, .unknownCommand, .transactionTimedOut, .blockTimedOut,
                .indexing,
                .conflictingFinality, .finalizedBlockAbandoned, .signingResumed:
                out.byte(6).put(name)
            }
        case .sidecar(let name, let isAttached): out.byte(7).put(name).put(isAttached)
        case .peersForgotten: out.byte(8)
        case .clockSet(let change): out.byte(9).put(change)
        case .clockDiffers(let difference, let subnets): out.byte(10).put(difference).put(subnets)
        case .descriptorsLacking(let limit): out.byte(11).put(limit)
        case .nameNotFound(_, let again): out.byte(12).put(again)
        }
    }

    private static func write(_ event: EthNodeEvent, to out: FieldWriter) -> FieldWriter {
        switch event {
        case .newHead(let head, let dropped): out.byte(0).put(head.hash).put(dropped)
        case .sealed(let head, _, let inTurn): out.byte(1).put(head.hash).put(inTurn)
        case .sealingFailed: out.byte(2)
        case .blockArrived(let hash, _, let time, let sealedHere): out.byte(3).put(hash).put(time).put(sealedHere)
        case .blockRejected(_, let hash, _): out.byte(4).put(hash)
        case .trustedHead(_, let hash): out.byte(5).put(hash)
        case .trustFailed: out.byte(6)
        case .syncStarted(let target): out.byte(7).put(target)
        case .syncProgress: out.byte(8)
        case .syncFinished(let number): out.byte(9).put(number)
        case .stateFetched(let number): out.byte(10).put(number)
        case .stateStopped: out.byte(11)
        case .failed: out.byte(12)
        }
    }
}
