import StarlingDevP2P
import StarlingDiscovery
import StarlingNAT
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives

/// The pending requests of applications' protocols over discv5 (TALKREQ), in both directions.
struct TalkTable: Sendable {
    enum Requester {
        case host(HostID, ticket: UInt64)
        /// A dial-back request that `Reach` sent to the given node.
        case reach(NodeID)
    }

    private static let maxInbound = 64
    private static let maxOutbound = 1024

    /// Inbound requests that await a host's response, oldest first.
    private var inbound: [(number: UInt64, request: TalkRequestV5)] = []
    /// Outbound requests that await a response, by their discovery ticket.
    private var outbound: [UInt64: Requester] = [:]
    private var lastNumber: UInt64 = 0

    /// Numbers an inbound request, and stores it until a host responds. A full table evicts the oldest.
    mutating func addInbound(_ request: TalkRequestV5, protocolName: String) -> TalkRequest {
        lastNumber += 1
        if inbound.count == Self.maxInbound { inbound.removeFirst() }
        inbound.append((lastNumber, request))
        return TalkRequest(
            number: lastNumber, sender: request.sender, endpoint: request.endpoint, protocolName: protocolName,
            message: request.message)
    }

    mutating func removeInbound(_ number: UInt64) -> TalkRequestV5? {
        inbound.firstIndex { $0.number == number }.map { inbound.remove(at: $0).request }
    }

    /// Numbers an outbound request; nil if too many are pending.
    mutating func addOutbound(_ requester: Requester) -> UInt64? {
        guard outbound.count < Self.maxOutbound else { return nil }
        lastNumber += 1
        outbound[lastNumber] = requester
        return lastNumber
    }

    mutating func removeOutbound(_ number: UInt64) -> Requester? { outbound.removeValue(forKey: number) }
}

extension NodeCore {
    /// Passes a request to the host that serves its protocol. Without one, the response is empty.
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
        call(.registered(index), .talkRequested(hosts.talks.addInbound(request, protocolName: name)))
    }

    mutating func respondToTalk(_ number: UInt64, with message: [UInt8]) {
        if let request = hosts.talks.removeInbound(number) { discovery.respond(to: request, with: message, now: now) }
    }

    mutating func talk(
        _ message: [UInt8], _ protocolName: String, to contact: NodeContact, ticket: UInt64, of host: HostID
    ) {
        guard configuration.discoveryEnabled,
            hosts.mayTalk(to: contact.id, at: contact.ip, peers.isOperatorPeer(contact.id), time),
            let number = hosts.talks.addOutbound(.host(host, ticket: ticket))
        else { return call(host, .talkEnded(ticket: ticket, response: nil)) }
        discovery.talk(message, protocolID: Array(protocolName.utf8), to: contact, ticket: number, now: now)
    }

    mutating func talkEnded(_ number: UInt64, _ response: [UInt8]?) {
        switch hosts.talks.removeOutbound(number) {
        case .host(let host, let ticket): call(host, .talkEnded(ticket: ticket, response: response))
        case .reach(let helper): reach?.checkAnswered(response ?? [], by: helper)
        case nil: break
        }
    }
}
