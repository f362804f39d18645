import DevP2P
import Discovery
import NodeRecord
import PeerBook
import Primitives
import Reach

/// The pending requests of applications' protocols over discv5 (TALKREQ), in both directions.
struct TalkTable: Sendable {
    enum Asker {
        case host(HostID, ticket: UInt64)
        /// `Reach`, which has asked this node to dial back.
        case reach(NodeID)
    }

    private static let maxReceived = 64
    private static let maxSent = 1024

    /// The requests of other nodes that a host is to answer, the oldest first.
    private var received: [(number: UInt64, request: TalkRequestV5)] = []
    /// Who waits for a response, by the ticket that discovery has.
    private var sent: [UInt64: Asker] = [:]
    private var lastNumber: UInt64 = 0

    /// Keeps a request until it is answered, and numbers it. A host that answers none loses the oldest.
    mutating func add(_ request: TalkRequestV5, protocolName: String) -> TalkRequest {
        lastNumber += 1
        if received.count == Self.maxReceived { received.removeFirst() }
        received.append((lastNumber, request))
        return TalkRequest(
            number: lastNumber, sender: request.sender, endpoint: request.endpoint, protocolName: protocolName,
            message: request.message)
    }

    mutating func take(_ number: UInt64) -> TalkRequestV5? {
        received.firstIndex { $0.number == number }.map { received.remove(at: $0).request }
    }

    /// Numbers a request of this node; nil if there are too many.
    mutating func begin(_ asker: Asker) -> UInt64? {
        guard sent.count < Self.maxSent else { return nil }
        lastNumber += 1
        sent[lastNumber] = asker
        return lastNumber
    }

    mutating func end(_ number: UInt64) -> Asker? { sent.removeValue(forKey: number) }
}

extension NodeCore {
    /// Passes a request to the host that answers its protocol. Without one, the response is empty.
    mutating func talkRequested(_ request: TalkRequestV5) {
        guard hosts.mayTalk(to: request.sender, at: request.endpoint.ip, peers.isOperatorPeer(request.sender), time)
        else { return discovery.respond(to: request, with: [], now: now) }
        if request.protocolID.elementsEqual(Reach.talkProtocol.utf8),
            let response = reach?.checkRequested(request.message, from: request.endpoint.ip, now: time.now)
        {
            return discovery.respond(to: request, with: response, now: now)
        }
        guard let name = String(validating: request.protocolID, as: UTF8.self),
            let index = hosts.registered.firstIndex(where: { $0.answersTalk(of: name) })
        else { return discovery.respond(to: request, with: [], now: now) }
        call(.registered(index), .talkRequested(hosts.talks.add(request, protocolName: name)))
    }

    mutating func answerTalk(_ number: UInt64, with message: [UInt8]) {
        if let request = hosts.talks.take(number) { discovery.respond(to: request, with: message, now: now) }
    }

    mutating func talk(
        _ message: [UInt8], _ protocolName: String, to contact: NodeContact, ticket: UInt64, of host: HostID
    ) {
        guard configuration.discoveryEnabled,
            hosts.mayTalk(to: contact.id, at: contact.ip, peers.isOperatorPeer(contact.id), time),
            let number = hosts.talks.begin(.host(host, ticket: ticket))
        else { return call(host, .talkEnded(ticket: ticket, response: nil)) }
        discovery.talk(message, protocolID: Array(protocolName.utf8), to: contact, ticket: number, now: now)
    }

    mutating func talkEnded(_ number: UInt64, _ response: [UInt8]?) {
        switch hosts.talks.end(number) {
        case .host(let host, let ticket): call(host, .talkEnded(ticket: ticket, response: response))
        case .reach(let helper): reach?.checkAnswered(response ?? [], by: helper)
        case nil: break
        }
    }
}
