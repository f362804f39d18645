package import StarlingDevP2P
package import StarlingPrimitives
import StarlingSansIO

/// A block that is being assembled: the forms that peers have sent, and the requests for what they lack.
///
///     new form      -> matched with the pool -> if complete: the block
///     missing part  -> requested from the form's sender: first where least is missing, then from others
///     response      -> fills the form that the request was for, and the others where it fits
///     wrong body    -> the form is refuted, the next one used; without another one, the whole block requested
///
/// No block depends on a single form, so a first sender that then stalls or lies delays it only briefly.
package struct PartialBlock<Form: AssemblyForm>: Sendable {
    package let hash: Hash32
    package let number: UInt64
    /// In the order of their arrival.
    package private(set) var forms: [Form] = []
    /// The earliest time to ask another sender while requests are pending.
    private var nextAsk: Instant?
    /// The pending request for the whole block.
    private var wholeRequest: UInt64?
    /// The peers that were asked for the whole block, with the request id; nil if the request couldn't be sent.
    private var wholeAsked: [(peer: Peer, id: UInt64?)] = []

    init(hash: Hash32, number: UInt64) {
        self.hash = hash
        self.number = number
    }

    var byteCount: Int { forms.reduce(256) { $0 + $1.byteCount } }

    func form(of peer: Peer) -> Int? { forms.firstIndex { $0.sender == peer } }

    /// Whether a peer may send another form: only if it has none for this block, or a single overdue or refuted one.
    func takes(from peer: Peer) -> Bool {
        let own = forms.filter { $0.sender == peer }
        return own.count < 2 && own.allSatisfy { $0.state == .refuted || $0.state == .overdue }
    }

    /// Adds a form. At the limit, the worst form is removed first: a refuted one, or else the least complete.
    mutating func add(_ form: Form, limit: Int) {
        if forms.count >= max(1, limit),
            let worst = forms.indices.max(by: { forms[$0].shortcoming < forms[$1].shortcoming })
        {
            forms.remove(at: worst)
        }
        forms.append(form)
    }

    mutating func removeForm(at index: Int) { forms.remove(at: index) }

    mutating func removeForms(of peer: Peer) { forms.removeAll { $0.sender == peer } }

    /// Removes the forms of peers that have disconnected: nobody can deliver what they lack.
    mutating func removeForms(where isGone: (Peer) -> Bool) { forms.removeAll { isGone($0.sender) } }

    /// Removes forms that can't be completed any more, so that their senders may send new ones.
    mutating func removeSpent() { forms.removeAll { $0.state == .spent } }

    mutating func refute(_ index: Int) { forms[index].refute() }

    /// The senders of all forms, beginning with that of the form at `index`.
    package func senders(first index: Int) -> [Peer] {
        var senders = [forms[index].sender]
        for form in forms where !senders.contains(form.sender) { senders.append(form.sender) }
        return senders
    }

    mutating func match(_ source: Form.Source) {
        for index in forms.indices where forms[index].state == .new { forms[index].match(source) }
    }

    /// The index of a complete form; nil if there is none.
    var complete: Int? { forms.firstIndex { $0.isComplete && $0.state != .new } }

    // MARK: Requests for missing transactions

    /// Returns the form whose sender to ask now: the most complete one that has had no request. While requests are
    /// pending, the next sender is asked only after a short delay, or at once if its form lacks at most half as many
    /// transactions as the smallest pending request.
    func next(now: Instant) -> Int? {
        let open = forms.indices.filter { forms[$0].state == .open }
        guard let best = open.min(by: { forms[$0].missingCount < forms[$1].missingCount }) else { return nil }
        let due = forms.filter { $0.state == .asked }.compactMap { $0.request?.indices.count }.min()
        guard let due, let nextAsk, now < nextAsk else { return best }
        return 2 * forms[best].missingCount <= due ? best : nil
    }

    /// When `next` returns another form; nil if none is left.
    var deadline: Instant? { forms.contains { $0.state == .open } ? nextAsk : nil }

    /// Records a request to the sender of a form, and returns the missing indices to request.
    mutating func asked(_ index: Int, _ id: UInt64, next: Instant) -> TransactionIndices {
        nextAsk = next
        let indices = TransactionIndices(forms[index].missing)
        forms[index].request = FormRequest(id: id, indices: indices)
        forms[index].state = .asked
        return indices
    }

    /// Marks a form whose sender gets no further request.
    mutating func spend(_ index: Int) {
        if forms[index].state != .refuted { forms[index].state = .spent }
    }

    /// Marks a form whose request has timed out.
    mutating func markOverdue(_ index: Int) {
        if forms[index].state == .asked { forms[index].state = .overdue }
    }

    /// The form that a request was for; nil if it is gone.
    func form(askedFor id: UInt64, of peer: Peer) -> Int? {
        forms.firstIndex { $0.sender == peer && $0.request?.id == id }
    }

    /// Handles a response for a form. Its transactions are offered to the other forms, even if it contradicts this one.
    ///
    /// - Returns: false if the response contradicts the form.
    mutating func answered(_ index: Int, _ response: Form.Transactions) -> Bool {
        spend(index)
        for other in forms.indices where other != index { forms[other].offer(response) }
        return forms[index].answered(response)
    }

    // MARK: Requests for the whole block

    /// The next peer to ask for the whole block after a form was refuted. Peers with unrefuted forms come first.
    func nextForWhole(limit: Int) -> Peer? {
        guard wholeAsked.count < limit else { return nil }
        let ranked = forms.filter { $0.state != .refuted } + forms.filter { $0.state == .refuted }
        return ranked.map(\.sender).first { peer in !wholeAsked.contains { $0.peer == peer } }
    }

    mutating func askedWhole(_ peer: Peer, _ id: UInt64?) {
        wholeAsked.append((peer, id))
        wholeRequest = id
    }

    func hasAskedWhole(_ id: UInt64, of peer: Peer) -> Bool { wholeAsked.contains { $0 == (peer, id) } }

    mutating func wholeEnded(_ id: UInt64) { if wholeRequest == id { wholeRequest = nil } }

    var hasRefuted: Bool { forms.contains { $0.state == .refuted } }

    var hasOverdue: Bool { forms.contains { $0.state == .overdue } }

    var hasNew: Bool { forms.contains { $0.state == .new } }

    /// Whether a request is pending or can still be sent, so that the block may complete without a new form.
    var isUnderway: Bool {
        wholeRequest != nil || forms.contains { $0.state == .new || $0.state == .open || $0.state == .asked }
    }
}
