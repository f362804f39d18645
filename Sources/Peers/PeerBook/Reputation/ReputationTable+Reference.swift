import DevP2P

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

        When all slots are full, Starling rotates out random peers, and evicts idle peers to admit new ones. The most useful peers are
        protected from both. Peers are ranked by three criteria:

        - transactions that the peer delivered first and that a block later included,
        - blocks that the peer delivered first,
        - response latency.

        Each criterion protects the top 10% of peers (at least one), and at most one peer per subnet. Inbound and outbound peers are
        ranked separately, and at most half of each group is protected. Merits decay with a half-life of `meritHalfLifeSeconds`, and are
        discarded when the connection closes.

        ### Cost of gaming the protection

        | Strategy | Cost or countermeasure |
        |---|---|
        | Send your own transactions | A transaction counts only if it arrives before the block that includes it is produced, so each one costs a fee. Sending it to many nodes spreads that fee across them. Transactions that are never included, or are copied from a new block, earn nothing. |
        | Forward transactions and blocks first | This needs a network position close to their origin. It is also the service that the protection is meant to reward. |
        | Respond quickly | This is the cheapest strategy: it needs only a server near the victim. Only responses to the victim's own requests count, and at least three must be recent. A false response is an offence that closes the connection. |
        | Use many identities (Sybil attack) | Only one identity can deliver an item first, and each identity needs its own subnet. |
        | Behave well, then attack | Protected peers are penalized like any others, and an ignored peer loses its protection. If announced blocks don't arrive, the newest outbound peers are replaced even if they are protected. |

        An attacker who wins all three criteria holds 30% of the slots, and never more than half. The remaining slots keep rotating.

        """

    private static let referenceHead = """
        # Peer reputation

        Starling scores its peers so that it can ignore, disconnect and ban those that misbehave. Each *offence* adds penalty points to a
        peer's score, which decays by one point every `pointSeconds`. The [settings](#settings) define the score at which each penalty
        applies. Useful work earns *merits*. Merits don't affect the score; they only [protect a peer's slot](#slot-protection).

        To see the scores and merits on a running node, run `starling peers`. To list the active bans, run `starling peers bans`.

        ## Changing the table

        `starling peers table` prints the reputation table in its file format. Load your own with `starling node --reputation-table FILE`.
        The file needs only the entries that you change:

            # a slow network
            offence requestTimeout 2 judgement
            merit firstBlock 32
            setting banAt 400

        ## Provable and subjective offences

        Each offence has a *basis*, which says how strong the evidence is.

        A **fact** is a provable protocol violation. The evidence is data, authenticated by the connection's MAC, that an honest node
        would never send, regardless of its inputs. A third party therefore can't frame an honest peer. To keep that guarantee, Starling
        checks a response against the original request rather than against what it has learned since, and tracks the sender of each
        message until the message is validated.

        A **judgement** is subjective. It depends on this node's clock, network link or view of the chain, or on data that the peer
        received from others. Each judgement rule can remove at most `removalPercent` of the peers per `removalWindowSeconds`, and never
        removes the last peer.

        A **lapse** is a judgement that honest peers trigger on a bad link: a timeout, an empty response or slow reading. Lapses aren't
        logged as offences, and don't affect the score of the peer or its subnet. The only exception is an inbound handshake timeout,
        which counts against the subnet. Lapse points accumulate per connection instead, and the connection is closed when they reach
        `disconnectAt`, subject to the same removal limit. To score a lapse as an offence, set its basis to `fact` in your table file.

        A late or empty response is excused if the peer's upload limit could explain it. The lowest upload limit is 1 KiB/s, so a peer
        earns one second of grace for each KiB that it sends, up to five minutes. Each late or empty response uses up eight seconds.

        <!-- Generated from Sources/Peers/PeerBook/Reputation. To regenerate: STARLING_REGENERATE=1 swift test --filter ReputationTableTests -->

        """
}

extension Offence {
    fileprivate var summary: String {
        switch self {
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
        switch self {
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
