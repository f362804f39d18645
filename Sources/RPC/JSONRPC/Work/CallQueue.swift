import StarlingPrimitives

/// The queue of calls that wait for a worker thread, for one kind of `Work`.
///
/// Clients are served round-robin, however many calls each has sent. A contract call can hold its thread until it times
/// out, so a client may use at most half of the threads for one contract, and all threads but one in total.
///
/// A call that these limits hold back may get one *trial*: a short run on an idle thread, limited to
/// `WorkLimits.Share.trialTime`. If the call doesn't finish in that time, it is aborted and queued again.
struct CallQueue<Job> {
    /// The scheduling data of a call.
    struct Ticket {
        let id: UInt64
        let client: IPAddress
        /// The contract that is called; nil for other work.
        var contract: Address?
        /// The memory that the call holds while it waits, in bytes.
        var bytes: Int
        /// Whether the call can still get a trial.
        var mayTry: Bool = false
        /// Whether the call runs as a trial, which doesn't count against its client's limits.
        var isTrial: Bool = false
    }

    typealias Entry = (ticket: Ticket, job: Job)

    private struct Client {
        var waiting: [Entry] = []
        var waitingBytes = 0
        var runningCount = 0
        /// The number of running calls to each contract.
        var contracts: [Address: Int] = [:]

        var isGone: Bool { waiting.isEmpty && runningCount == 0 }
    }

    let threads: Int
    let maxBytes: Int
    private var clients: [IPAddress: Client] = [:]
    /// The clients with waiting calls, in the order of their turns.
    private var turns: [IPAddress] = []
    private var runningCount = 0
    private var waitingBytes = 0

    init(threads: Int, maxBytes: Int) {
        self.threads = max(1, threads)
        self.maxBytes = maxBytes
    }

    mutating func add(_ ticket: Ticket, _ job: Job) {
        let address = ticket.client
        if clients[address]?.waiting.isEmpty ?? true { turns.append(address) }
        // Insert by ID, so that a call regains its position after a trial.
        let index = clients[address]?.waiting.lastIndex { $0.ticket.id <= ticket.id }.map { $0 + 1 } ?? 0
        clients[address, default: Client()].waiting.insert((ticket, job), at: index)
        clients[address]?.waitingBytes += ticket.bytes
        waitingBytes += ticket.bytes
    }

    /// Returns the next call to run; nil if none may run now. Call `finished` when it ends.
    mutating func next() -> Entry? {
        guard runningCount < threads else { return nil }
        for address in turns {
            guard let client = clients[address],
                let index = client.waiting.firstIndex(where: { mayRun($0.ticket, client) })
            else { continue }
            let entry = take(index, of: address)
            // Move the client to the end of the round-robin order.
            if let place = turns.firstIndex(of: address) { turns.append(turns.remove(at: place)) }
            runningCount += 1
            clients[address, default: Client()].runningCount += 1
            if let contract = entry.ticket.contract { clients[address]?.contracts[contract, default: 0] += 1 }
            return entry
        }
        return nextTrial()
    }

    /// Picks a call for a trial. A client's newest call comes first, so that a backlog of long calls doesn't delay it.
    private mutating func nextTrial() -> Entry? {
        for address in turns {
            guard let index = clients[address]?.waiting.lastIndex(where: \.ticket.mayTry) else { continue }
            var entry = take(index, of: address)
            entry.ticket.mayTry = false
            entry.ticket.isTrial = true
            runningCount += 1
            return entry
        }
        return nil
    }

    /// Requeues a call that didn't finish during its trial. Call `finished` first.
    mutating func retry(_ entry: Entry) {
        var ticket = entry.ticket
        ticket.isTrial = false
        add(ticket, entry.job)
    }

    private func mayRun(_ ticket: Ticket, _ client: Client) -> Bool {
        guard let contract = ticket.contract else { return true }
        return client.runningCount < max(1, threads - 1) && client.contracts[contract] ?? 0 < max(1, threads / 2)
    }

    /// Records that a call has released its thread.
    mutating func finished(_ ticket: Ticket) {
        runningCount -= 1
        guard !ticket.isTrial else { return }
        clients[ticket.client]?.runningCount -= 1
        if let contract = ticket.contract, let count = clients[ticket.client]?.contracts[contract] {
            clients[ticket.client]?.contracts[contract] = count > 1 ? count - 1 : nil
        }
        forgetIfGone(ticket.client)
    }

    /// Removes a waiting call. A running call counts until `finished` is called.
    mutating func remove(_ ticket: Ticket) {
        guard let index = clients[ticket.client]?.waiting.firstIndex(where: { $0.ticket.id == ticket.id }) else {
            return
        }
        _ = take(index, of: ticket.client)
        forgetIfGone(ticket.client)
    }

    /// Evicts one call if the queue exceeds `maxBytes`.
    ///
    /// It picks the client whose calls hold the most memory, and that client's largest call, or the newest on a tie.
    mutating func removeExcess() -> Entry? {
        guard waitingBytes > maxBytes,
            let address = turns.max(by: { clients[$0]?.waitingBytes ?? 0 < clients[$1]?.waitingBytes ?? 0 }),
            let waiting = clients[address]?.waiting,
            let index = waiting.indices.max(by: { waiting[$0].ticket.bytes <= waiting[$1].ticket.bytes })
        else { return nil }
        defer { forgetIfGone(address) }
        return take(index, of: address)
    }

    private mutating func take(_ index: Int, of address: IPAddress) -> Entry {
        var client = clients.removeValue(forKey: address) ?? Client()
        let entry = client.waiting.remove(at: index)
        client.waitingBytes -= entry.ticket.bytes
        waitingBytes -= entry.ticket.bytes
        if client.waiting.isEmpty { turns.removeAll { $0 == address } }
        clients[address] = client
        return entry
    }

    private mutating func forgetIfGone(_ address: IPAddress) {
        if clients[address]?.isGone ?? false { clients[address] = nil }
    }
}
