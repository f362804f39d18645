package import StarlingDevP2P

extension ReputationTable {
    /// The table as Markdown, with the meaning of each entry: the content of `docs/reference/reputation.md`.
    package var reference: String {
        var text = Self.referenceHead
        text +=
            "\n## Offences\n\n| Offence | Points | Basis | Disconnect reason | Description | Can a third party cause it? |\n|---|---|---|---|---|---|\n"
        for offence in Offence.allCases {
            let rule = self[offence]
            let basis = isLapse(offence) ? "judgement (lapse)" : rule.isSubjective ? "judgement" : "fact"
            let cells = [
                "`\(offence.rawValue)`", "\(rule.points)", basis, "\(rule.reason)", offence.summary, offence.otherCause,
            ]
            text += "| " + cells.joined(separator: " | ") + " |\n"
        }
        text += "\n## Merits\n\n| Merit | Points | Description |\n|---|---|---|\n"
        for merit in Merit.allCases { text += "| `\(merit.rawValue)` | \(self[merit]) | \(merit.summary) |\n" }
        text += "\n## Settings\n\n| Setting | Default | Description |\n|---|---|---|\n"
        for setting in ReputationSetting.allCases {
            text += "| `\(setting.rawValue)` | \(self[setting]) | \(setting.summary) |\n"
        }
        return text + Self.slots
    }

    private static let slots = """

        ## Slot protection

        Each peer occupies one of the node's *slots* (`--maxpeers`). When all slots are full, Starling periodically replaces a random peer, and
        also evicts idle peers to admit new ones. The most useful peers are protected from both kinds of removal. Peers are ranked by three
        criteria:

        - transactions that the peer delivered first and that a block later included,
        - blocks that the peer delivered first,
        - response latency.

        Each criterion protects the top 10% of peers (at least one), and at most one peer per subnet. Inbound and outbound peers are ranked
        separately, and at most half of each group is protected. Merits decay with a half-life of five minutes (`meritHalfLifeSeconds`), and are
        discarded when the connection closes.

        ### Cost of gaming the protection

        | Strategy | Cost or countermeasure |
        |---|---|
        | Send your own transactions | Each transaction costs a fee, because it earns a merit only if a later block includes it. Copying transactions from a new block earns nothing. An attacker can send one transaction to many nodes, and so pay one fee for all of them. |
        | Forward transactions and blocks first | This needs a network position close to their origin. It is also the service that the protection is meant to reward. |
        | Respond quickly | This is the cheapest strategy: it needs only a server near the victim. Only responses to the victim's own requests count, and the peer needs at least three recent responses. A false response is an offence that closes the connection. |
        | Use many identities (Sybil attack) | Only one identity can deliver an item first, and each identity needs its own subnet. |
        | Behave well, then attack | Protected peers are penalized like any others, and an ignored peer loses its protection. If announced blocks don't arrive, the newest outbound peers are replaced even if they are protected. |

        An attacker who wins all three criteria holds 30% of the slots. On a node with few peers, where each criterion still protects one peer,
        the share can be higher, but never more than half. The remaining slots keep rotating.

        """

    private static let referenceHead = """
        # Peer reputation

        Starling scores its peers so that it can ignore, disconnect and ban those that misbehave. Each *offence* adds penalty points to a peer's
        score, which decays by one point every 6 seconds. By default, a peer is ignored at 50 points, disconnected at 100 and banned at 200. You
        can change these numbers in the [settings](#settings). Useful work earns *merits*. Merits don't affect the score; they only
        [protect a peer's slot](#slot-protection).

        To see the scores and merits on a running node, run `starling peers`. It also [lists, adds and lifts bans](../guides/peers.md).

        ## Changing the table

        `starling peers table` prints the reputation table in its file format. Load your own with `starling node --reputation-table FILE`.
        The file needs only the entries that you change:

            # a slow network
            offence requestTimeout 2 judgement
            merit firstBlock 32
            setting banAt 400

        ## Provable and subjective offences

        Each offence has a *basis*, which says how strong the evidence is.

        A **fact** is a provable protocol violation. The peer has sent data that an honest node would never send, whatever that node had received
        from others. The connection's MAC proves who sent the data, so a third party can't frame an honest peer. To keep this guarantee, Starling
        checks a response only against the original request, and not against anything that it has learned since. Starling also remembers the
        sender of each message until the message is validated.

        A **judgement** is subjective. It depends on this node's clock, network link or view of the chain, or on data that the peer received from
        others. Because a judgement can be wrong, its effect is limited. By default, each kind of judgement can disconnect at most 25% of the
        peers (`removalPercent`) in ten minutes (`removalWindowSeconds`). The limit is at least one peer, and peers in one subnet count as one.
        A judgement never disconnects the last peer. A peer that this limit spares is reviewed every 30 seconds, by its score at that time.

        A **lapse** is a judgement that honest peers trigger on a bad link: a timeout, an empty response or slow reading. Lapses aren't logged as
        offences, and don't affect the score of the peer or its subnet. The only exception is an inbound handshake timeout, which counts against
        the subnet.

        Instead, each connection has a separate count of lapse points. When the count reaches `disconnectAt` (default 100), the node closes the
        connection, within the limit on disconnects that applies to all judgements. To score a lapse as an offence, set its basis to `fact` in
        your table file.

        A peer that limits its upload rate may respond late after it has sent a lot of data. Starling allows for this with a grace period. The
        lowest possible upload limit is 1 KiB/s, so a peer earns one second of grace for each KiB that it sends, up to five minutes. While the
        peer has grace left, a late or empty response doesn't count as a lapse, and uses up eight seconds of grace instead.

        <!-- Generated from Sources/P2P/PeerBook/Reputation. To regenerate: STARLING_REGENERATE=1 swift test --filter ReputationTableTests -->

        """
}

extension Offence {
    /// The description of the violated rule, for a report that has none.
    package var rule: String { summary.prefix(1).lowercased() + summary.dropFirst().dropLast() }

    fileprivate var summary: String {
        switch kind {
        case .malformedMessage: "The payload is not valid RLP for its message type."
        case .unknownMessageID: "The message id is not defined by the capability."
        case .oversizedMessage: "The message exceeds a size or element limit."
        case .protocolBreach: "The message violates a rule of its protocol."
        case .unsolicitedResponse: "The response matches no request."
        case .uselessResponse: "The response is empty or lacks the requested data."
        case .invalidResponse: "The response is provably wrong."
        case .falseCompactBlock: "A compact block doesn't match its header."
        case .requestTimeout: "A request timed out."
        case .invalidHeader: "A header violates a consensus rule."
        case .invalidBlock: "A block violates a consensus rule."
        case .invalidTransaction: "A transaction can never become valid."
        case .invalidMessage: "The topic's owner rejected a gossip message."
        case .brokenPromise: "The peer announced a message but didn't deliver it."
        case .backoffBreach: "The peer grafted onto a mesh during its backoff period."
        case .spam: "The peer exceeded the rate limit for a message type."
        case .wrongFork: "The peer has a different network id, genesis block or fork id."
        case .badHandshake: "The key exchange or Hello failed."
        case .handshakeTimeout: "The key exchange or Hello timed out."
        case .badFrame: "A frame with a valid MAC has corrupt compression or an out-of-range message id."
        case .connectionTimeout: "The session went silent without a Disconnect message."
        case .slowReader: "The peer reads too slowly."
        case .unreachable: "A dial failed. Dial backoff handles this case."
        }
    }
}

extension Offence {
    /// Whether a third party could have made an honest node commit the offence.
    fileprivate var otherCause: String {
        switch kind {
        case .malformedMessage: "No. A peer encodes its own messages and decodes messages before forwarding them."
        case .unknownMessageID: "No. Message ids are negotiated in this connection's Hello."
        case .oversizedMessage:
            "No. The limits are part of the protocol, and messages are checked before they are forwarded."
        case .protocolBreach:
            "No. The rules cover only the peer's own messages on this connection. Using the index of a closed topic, "
                + "or requesting slots of a block that the peer knows in a different form, is not a violation."
        case .unsolicitedResponse:
            "No. Requests are tracked per connection, and late responses are recognized for several minutes."
        case .uselessResponse: "Yes. The peer may have pruned or reorganized its chain, or be behind this node."
        case .invalidResponse: "No. The response is checked against its request, using hashes and parent links."
        case .falseCompactBlock:
            "No. The peer builds it from a block that it has validated, "
                + "and it is compared with the block that matches the header's roots."
        case .requestTimeout: "Yes, by overloading the peer or either node's link."
        case .invalidHeader: "Yes, at a hard fork. Honest nodes validate headers under the rules that they know."
        case .invalidBlock:
            "Yes, at a hard fork. Errors found only by execution aren't penalized, because blocks are forwarded before execution."
        case .invalidTransaction: "Yes. The peer's own rules may allow the transaction."
        case .invalidMessage: "Yes. Two versions of the topic's owner may validate differently."
        case .brokenPromise: "Yes. The message may be delayed, or may have expired."
        case .backoffBreach: "Yes. A graft and a prune can cross in flight."
        case .spam: "Yes. The peer forwards messages from many senders."
        case .wrongFork: "No, but one of the two nodes may be missing a fork."
        case .badHandshake: "Yes, until the first frame with a valid MAC. Before that, at most the subnet is penalized."
        case .handshakeTimeout: "Yes. As with `badHandshake`, a key exchange can be recorded and replayed."
        case .badFrame:
            "No, because the MAC is valid. An invalid MAC is not an offence, "
                + "since an attacker who can inject TCP data could cause one."
        case .connectionTimeout: "Yes, by cutting the link."
        case .slowReader: "Yes, by congesting the link."
        case .unreachable: "Yes. Any node can advertise a false address, so this carries no points."
        }
    }
}

extension Merit {
    fileprivate var summary: String {
        switch self {
        case .firstBlock: "The peer was the first to deliver a valid block."
        case .firstTransaction:
            "The peer was the first to deliver a transaction that the pool accepted. "
                + "This marks the peer as active, but doesn't protect its slot."
        case .includedTransaction: "A transaction that the peer delivered first was later included in a block."
        case .usefulResponse: "The peer sent a non-empty response. Its size and latency are tracked too."
        }
    }
}
