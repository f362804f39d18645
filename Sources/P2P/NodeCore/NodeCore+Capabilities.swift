import DequeModule
import StarlingAdmission
import StarlingDevP2P
import StarlingDiscovery
import StarlingNAT
import StarlingPeerBook

// Calls the hosts of capabilities, and performs their effects.
extension NodeCore {
    /// Calls a host. `drainHosts` performs its effects.
    mutating func call(_ host: HostID, _ call: HostCall) {
        withHosts { $0.call(host, call, &$1) }
    }

    /// Calls the host that has a capability.
    mutating func call(at capability: Int, _ call: HostCall) { self.call(hosts.roster.owner(of: capability), call) }

    /// Passes the queued messages to their host.
    mutating func deliverMessages() {
        if hosts.hasQueuedMessages { withHosts { $0.deliverMessages(&$1) } }
    }

    mutating func callAll(_ call: HostCall) {
        for host in hosts.roster.hosts { self.call(host, call) }
    }

    mutating func withHosts(_ body: (inout HostTable, inout HostContext<any Sendable>) -> Void) {
        var context = HostContext<any Sendable>(
            now: now, wall: time.wall, random: random,
            availableUploadBytes: upload.relayCapacity(now: now),
            store: archive.store)
        upload.describe(in: &context)
        context.downlink = downlink
        if !peers.witnesses.isEmpty { context.witnesses = peers.witnesses }
        body(&hosts, &context)
        random = context.random
    }

    /// Passes a command to the registered host of a capability, if there is one.
    mutating func deliver(_ command: any Sendable, to name: CapabilityName) {
        guard let index = hosts.registered.firstIndex(where: { $0.takesCommands(of: name) }) else { return }
        call(.registered(index), .commandReceived(command))
    }

    /// Performs the hosts' effects in order. If one calls another host, that host's effects are queued last.
    ///
    /// - Parameter budget: the number of effects that may still be performed for the current input.
    mutating func drainHosts(_ budget: inout Int) {
        while budget > 0, let (host, effect) = hosts.roster.effects.popFirst() {
            budget -= 1
            perform(effect, of: host)
        }
    }

    private mutating func perform(_ effect: HostEffect<HostEvent>, of host: HostID) {
        switch effect {
        case .send(let id, let message): send(message, to: id)
        case .awaitWritable(let id, let index): upload.congestion.wait(for: id, index: index)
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
        case .heldBack: upload.recordAnnouncedOnly()
        case .topic(let request):
            if dialing?.handle(request) == true {
                for contact in discovery.liveContacts { addDiscovered(contact, by: .v4) }
            }
            withHosts { [key = configuration.key] in $0.perform(request, of: host, key: key, &$1) }
        case .recordEntry(let key, let rlp):
            // If an entry doesn't fit into the record, it is left out (`setRecordEntry`).
            try? discovery.setEntry(key, rlp: rlp)
        case .talk(let contact, let name, let message, let ticket):
            talk(message, name, to: contact, ticket: ticket, of: host)
        case .talkResponse(let number, let message): respondToTalk(number, with: message)
        case .candidateFilter(let filter):
            peers.candidateFilter = filter
            discovery.isWanted = { filter.refusal(of: $0) == nil }
        case .keepPeer(let contact): peers.addStatic(contact, now: now)
        case .dropPeer(let id): peers.removeStatic(id, now: now)
        case .heard(let contacts, let id):
            if let peer = connections[id]?.peer { addUnverified(contacts, from: peer) }
        case .progress(let progress):
            peers.setProgress(progress, now: now)
            withheldCapability = hosts.withhold(progress.withheld, for: host)
            withReach { [localHello] reach, _, _ in reach.hello = localHello }
        case .clockDifference(let id, let difference): recordClockDifference(difference, of: id)
        case .reply(let reply): append(.reply(reply))
        case .event(let event): handle(event, of: host)
        }
    }

    private mutating func handle(_ event: HostEvent, of host: HostID) {
        switch event {
        case .reach(let event): withReach { $0.handle(event, $1, now: $2) }
        case .topics2(let event):
            if let notice = hosts.notice(for: event) { append(notice) }
            withHosts { $0.deliver(event, &$1) }
        case .pieces(let event): withHosts { $0.deliver(event, &$1) }
        case .admission(.admitted(let id)):
            admitted(id)
            // The peer may have ignored this node's lookups until now.
            if configuration.discoveryEnabled { discovery.requestNodes(now: now) }
        case .admission(.mayRetry(let ids)):
            dialing?.allow(ids)
            for id in ids { peers.retry(id, now: now) }
        case .admission(.notice(let text)): emit(.capability(AdmissionGate.name, text))
        case .admission(.storageFailed(let text)): emit(.peersForgotten(text))
        case .pieceRequest(let request): withHosts { $0.perform(request, of: host, &$1) }
        case .discard(let message): withHosts { $0.discard(message, &$1) }
        case .socketRequest(let effect):
            upload.handle(effect, now: now)
            if case .requestUpload = effect { drainUploads() } else { append(.socket(effect)) }
        case .application(let payload): if let name = hosts[host]?.eventName { emit(.capability(name, payload)) }
        }
    }
}
