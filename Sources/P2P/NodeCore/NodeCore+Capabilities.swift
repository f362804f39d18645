import DevP2P
import Discovery
import EthCrypto
import NodeRecord
import PeerBook
import Primitives
import Reach
import SansIO
import StarlingAdmission
import StarlingSockets
import Topics

// Calls the hosts of capabilities, and carries out their effects.
extension NodeCore {
    /// Calls a host by its place in the group. `carryOutHosts` carries out its effects.
    mutating func call(_ host: Int, _ call: HostCall) {
        withHosts { $0.call(host, call, &$1) }
    }

    /// Calls the host that has a capability.
    mutating func call(at capability: Int, _ call: HostCall) { self.call(hosts.owner(of: capability), call) }

    /// Passes the queued messages to their host.
    mutating func deliverMessages() {
        if hosts.hasQueuedMessages { withHosts { $0.deliverMessages(&$1) } }
    }

    /// Calls all hosts.
    mutating func callAll(_ call: HostCall) {
        for host in hosts.members.indices { self.call(host, call) }
    }

    mutating func withHosts(_ body: (inout HostTable, inout HostContext<any Sendable>) -> Void) {
        var context = HostContext<any Sendable>(
            now: now, wall: time.wall, random: random,
            availableUploadBytes: upload.isLimited ? upload.relayRoom(now: now) : .max,
            store: archive.store)
        context.congested = upload.congested
        body(&hosts, &context)
        random = context.random
    }

    /// Carries out a host's request to `topics`.
    private mutating func carryOut(_ request: TopicRequest, of owner: Int) {
        let key: PrivateKey = configuration.key
        withHosts { $0.perform(request, of: owner, key: key, &$1) }
    }

    private mutating func carryOut(_ event: TopicsCapability.Event) {
        switch event {
        case .message(let message, let owner): call(owner, .topicMessage(message))
        case .contacts(let contacts, let peer):
            let named = contacts.map {
                NodeContact(publicKey: $0.publicKey, ip: $0.endpoint.ip, udpPort: 0, tcpPort: $0.endpoint.port)
            }
            addHearsay(named, from: peer)
        }
    }

    private mutating func carryOut(_ event: AdmissionGate.Event) {
        switch event {
        case .admitted(let id): admitted(id)
        case .mayRetry(let ids): for id in ids { peers.retry(id, now: now) }
        case .notice(let text): emit(.capability(AdmissionGate.name, text))
        case .storageFailed(let text): emit(.peersForgotten(text))
        }
    }

    /// Passes a command of the program that runs the node to a capability.
    mutating func command(_ command: any Sendable, to name: CapabilityName) {
        if let host = hosts.recipient(ofCommandsFor: name) { call(host, .commandReceived(command)) }
    }

    /// Carries out the effects of hosts in order. An effect may lead to the call of another host, whose effects
    /// follow.
    ///
    /// - Parameter budget: the number of effects that may still be carried out for the current input.
    mutating func carryOutHosts(_ budget: inout Int) {
        while budget > 0, let (host, effect) = hosts.roster.popEffect() {
            budget -= 1
            carryOut(effect, of: host)
        }
    }

    private mutating func carryOut(_ effect: HostEffect<any Sendable>, of host: Int) {
        switch effect {
        case .send(let id, let message): send(message, to: id)
        case .disconnect(let id, let reason): close(id, reason)
        case .openSession(let id, let isBehind): openSession(id, isBehind: isBehind)
        case .sessionRefused(let id, let label, let reason): sessionRefused(id, label: label, reason: reason)
        case .pause(let id): append(.pause(id))
        case .resume(let id): append(.resume(id))
        case .offence(let id, let offence): report(offence, by: id)
        case .credit(let id, let merit, let bytes, let latency):
            peers.credit(merit, to: id, bytes: bytes, latency: latency, now: now)
        case .run(let job): run(job, for: .host(host, ticket: job.ticket))
        case .serve(let job): serve(job, for: host)
        case .heldBack: upload.noteAnnouncedOnly()
        case .topic(let request): carryOut(request, of: host)
        case .recordEntry(let key, let rlp):
            // If an entry doesn't fit into the record, it is left out (`setRecordEntry`).
            try? discovery.setEntry(key, rlp: rlp)
        case .talk(let contact, let name, let message, let ticket):
            talk(message, name, to: contact, ticket: ticket, of: host)
        case .talkResponse(let number, let message): answerTalk(number, with: message)
        case .candidateFilter(let filter): peers.candidateFilter = filter
        case .keepPeer(let contact): peers.addStatic(contact, now: now)
        case .dropPeer(let id): peers.removeStatic(id, now: now)
        case .heard(let contacts, let id):
            if let peer = connections[id]?.peer { addHearsay(contacts, from: peer) }
        case .progress(let progress):
            peers.isSyncing = progress.isSyncing
            peers.setHeldUp(progress.expectsDeliveries ? progress.isHeldUp : nil, now: now)
        case .clockDifference(let id, let difference): noteClock(difference, of: id)
        case .reply(let reply): append(.reply(reply))
        case .event(let event as TopicsCapability.Event): carryOut(event)
        case .event(let event as AdmissionGate.Event): carryOut(event)
        case .event(let event as PieceEvent): withHosts { $0.deliver(event, &$1) }
        case .event(let request as PieceRequest): withHosts { $0.perform(request, of: host, &$1) }
        case .event(let event as ReachCapability.Event): tellReach { $0.handle(event, $1, now: $2) }
        case .event(let output as SocketHostOutput): carryOut(output)
        case .event(let event): emit(.capability(hosts.registered[host].eventName, event))
        }
    }
}
