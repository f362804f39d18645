import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingNodeCore
import StarlingPrimitives

// One-line summaries of inputs and effects. `names` are the node's capabilities, to which messages refer by index.

extension NodeInput {
    func summary(_ names: [CapabilityName]) -> String {
        switch self {
        case .datagram(let bytes, let source): "datagram from \(source), \(bytes.count) bytes"
        case .multicast(let bytes, let source): "multicast from \(source), \(bytes.count) bytes"
        case .connection(let id, let events):
            "connection \(id): " + events.map { $0.summary(names) }.joined(separator: "; ")
        case .jobCompleted(let id): "job \(id.rawValue) completed"
        case .command(let name, let payload):
            switch payload as? ChainCommand {
            case .submit(let submission):
                "submit " + submission.transactions.map(\.hash.description).joined(separator: " ")
            case .call(let call): "call \(call.method)"
            case .request, .follow, .development, .historyStored, .allowSenders, .awaitReady, .resumeSigning,
                .dropOnReorganization, .diskLow, nil:
                "command to \(name)"
            }
        // These have large contents.
        case .socket, .setAdmissionPolicy, .revoke, .setRecordEntry: caseName(self)
        case .start, .accepted, .dialFailed, .dialPostponed, .written, .resolved, .textsResolved, .addPeer,
            .removePeer, .trust, .controlSent, .clockSet, .deadlineReached, .stop, .changeBans, .expect, .seedDiscovery,
            .findNode, .reach, .arrived:
            "\(self)"
        }
    }
}

extension ConnectionEvent {
    fileprivate func summary(_ names: [CapabilityName]) -> String {
        switch self {
        case .identified(let key): "identified as \(key.hex.prefix(16))"
        case .ready(let hello): "ready, \(hello.clientID)"
        case .message(let capability, let id, let payload): names.message(capability, id, bytes: payload.count)
        case .closed(let cause): "closed, \(cause)"
        }
    }
}

extension KernelEffect {
    func summary(_ names: [CapabilityName]) -> String {
        switch self {
        case .sendDatagram(let bytes, let endpoint): "sendDatagram to \(endpoint), \(bytes.count) bytes"
        case .sendMulticast(let bytes): "sendMulticast, \(bytes.count) bytes"
        case .dial(let id, let endpoint, _): "dial \(id) to \(endpoint)"
        case .send(let id, let messages):
            "send to \(id): "
                + messages.map { names.message($0.capability, $0.id, bytes: $0.byteCount) }.joined(separator: "; ")
        case .run(let id, let job): "run job \(id.rawValue), \(job.name)"
        case .reply: "reply"
        case .event(.capability(let name, let event)): "event of \(name): \(caseName(event))"
        case .event(let event): "event \(caseName(event))"
        case .topicEvent(let event, let owner): "event of \(owner): \(event)"
        case .socket(let effect): "socket \(caseName(effect))"
        case .reach, .disconnect, .demandAnswer, .pause, .resume, .resolve, .resolveTexts: "\(self)"
        }
    }
}

private func caseName(_ value: Any) -> String {
    let mirror = Mirror(reflecting: value)
    return mirror.displayStyle == .enum ? mirror.children.first?.label ?? "\(value)" : "\(mirror.subjectType)"
}

extension [CapabilityName] {
    fileprivate func message(_ capability: Int, _ id: UInt8, bytes: Int) -> String {
        "\(indices.contains(capability) ? self[capability].description : "unknown") message \(id), \(bytes) bytes"
    }
}
