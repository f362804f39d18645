import DevP2P

extension ReputationTable {
    /// The table as Markdown, with the meaning of each entry: the content of `docs/reference/reputation.md`.
    package var reference: String {
        var text = Self.referenceHead
        text +=
            "\n## Offences\n\n| offence | points | basis | the peer is told | | could somebody else have caused it? |\n|---|---|---|---|---|---|\n"
        for offence in Offence.allCases {
            let rule = self[offence]
            let basis = isLapse(offence) ? "judgement (lapse)" : rule.isSubjective ? "judgement" : "fact"
            let cells = [
                "`\(offence.rawValue)`", "\(rule.points)", basis, "\(rule.reason)", offence.summary, offence.otherCause,
            ]
            text += "| " + cells.joined(separator: " | ") + " |\n"
        }
        text += "\n## Merits\n\n| merit | points | |\n|---|---|---|\n"
        for merit in Merit.allCases { text += "| `\(merit.rawValue)` | \(self[merit]) | \(merit.summary) |\n" }
        text += "\n## Settings\n\n| setting | value | |\n|---|---|---|\n"
        for setting in ReputationSetting.allCases {
            text += "| `\(setting.rawValue)` | \(self[setting]) | \(setting.summary) |\n"
        }
        return text + Self.slots
    }

    private static let slots = """

        ## Who keeps a slot

        When slots are full, peers are rotated out at random, and idle ones make room for newcomers. The best tenth of the dialed and of
        the inbound peers is safe from both, by each of three criteria, with at least one peer by each and at most half of a kind:
        included transactions that it brought first, blocks that it brought first, and the latency of its answers. By each criterion only
        one peer of a subnet counts. All merits decay by half in `meritHalfLifeSeconds`, and end with the connection.

        How this can be gamed, and what that costs:

        - *Transactions of one's own.* They must be in a block, so each costs its fee, and must have come before the block was made.
          The same transactions can be sent to many nodes at once, which divides the price by their number. Transactions that are
          valid but never included, or copied from a new block, count for nothing.
        - *Transactions and blocks of others, faster than everybody.* That takes a place in the network close to those who make them,
          and it is the service that the slot is for.
        - *Quick answers.* They cost a server close to the node, and nothing else: this is the cheapest of the three. Only answers to
          this node's own requests count, at least three lately, and a false one is an offence that ends the connection.
        - *Many identities.* What one brings first, no other does, and each needs a subnet of its own.
        - *Good service first, harm later.* A protected peer is judged by its offences like all others. An ignored one loses its
          protection. If announced blocks don't arrive, the newest dialed peers are replaced, protected or not.

        So whoever pays for all three criteria has three tenths of the slots, and never more than half. The others go on rotating.

        """

    private static let referenceHead = """
        # How peers are judged

        The score of a node is the sum of the points of its offences. It falls by one point every `pointSeconds`; its consequences are
        in the settings. Merits are no part of the score: they only protect the most useful peers from rotation, and decay. `starling
        peers` shows both for a running node, `starling peers bans` the present bans.

        An offence is a fact or a judgement. A fact can be proved by the bytes that the peer has sent. A judgement depends on this
        node's clock, line or view of the chain, or on what others have told the peer. A rule of judgement removes at most a share of
        the peers in a time, and never the last one.

        For a fact there must be evidence that no third party can have caused: bytes under the MAC of the connection that an honest
        node never writes, whatever it has received. A response is compared with its request, not with what is known now. The source
        of a message is kept with it until it is judged. The last column says for each offence whether a third party could have made
        an honest node commit it.

        Timeouts, empty responses and slow reading happen between honest nodes whenever a link is bad. These *lapses* are listed in the
        table below, but aren't logged as offences, and don't affect the score of the peer or its subnet. The one exception is a timeout in an
        inbound handshake, which counts against the subnet. The points of lapses accumulate per connection, which is closed when they reach
        `disconnectAt`. The cap on removals by judgement applies here too. To score a lapse as an offence, set its basis to `fact` in a table file.

        A late or empty response doesn't count at all while the peer's upload limit can explain it. The lowest limit is 1 KiB/s, so a peer earns
        a second of grace for each KiB that it sends, up to five minutes. Each late or empty response costs eight seconds of grace.

        `starling peers table` prints the table as a file. `starling node --reputation-table FILE` reads one, which needs only the
        lines that differ:

            # a slow network
            offence requestTimeout 2 judgement
            merit firstBlock 32
            setting banAt 400

        This page is generated from `Sources/Peers/PeerBook/Reputation`. To write it anew, run the test `ReputationTableTests` with
        `STARLING_REGENERATE=1` in the environment.

        """
}

extension Offence {
    fileprivate var summary: String {
        switch self {
        case .malformedMessage: "a payload that isn't the RLP of its message"
        case .unknownMessageID: "a message id that the capability doesn't use"
        case .oversizedMessage: "more bytes or elements than allowed"
        case .protocolBreach: "a message that breaks a rule of its protocol"
        case .unsolicitedResponse: "a response without a request"
        case .uselessResponse: "an empty response, or one without the requested data"
        case .invalidResponse: "a response that is provably false"
        case .falseCompactBlock: "a compact block that doesn't match its header"
        case .requestTimeout: "no response in time"
        case .invalidHeader: "a header that breaks a rule of the chain"
        case .invalidBlock: "a block that breaks a rule of the chain"
        case .invalidTransaction: "a transaction that can never be valid"
        case .invalidMessage: "a topic's message that the owner of the topic rejects"
        case .brokenPromise: "a message that was announced and not delivered"
        case .backoffBreach: "a graft to a mesh before the back-off is over"
        case .spam: "more messages of an allowed kind than the limit"
        case .wrongFork: "another network, genesis or fork"
        case .badHandshake: "the key exchange or Hello failed"
        case .handshakeTimeout: "no key exchange or Hello in time"
        case .badFrame: "corrupt compression, or a message id beyond all ranges, in a frame with a valid MAC"
        case .connectionTimeout: "a session that fell silent without a Disconnect"
        case .slowReader: "a peer that reads too slowly"
        case .unreachable: "a dial that reached nobody; the back-off of dials deals with it"
        }
    }
}

extension Offence {
    /// Whether a third party could have made an honest node commit the offence.
    fileprivate var otherCause: String {
        switch self {
        case .malformedMessage: "no: the peer encodes its own messages, and decodes what it relays"
        case .unknownMessageID: "no: the ids are agreed in Hello on this connection"
        case .oversizedMessage: "no: the protocol has the limits, and messages are checked before they are relayed"
        case .protocolBreach:
            "no: only for rules about the peer's own messages on this connection. An index of a closed topic, or slots of a block that "
                + "it knows in another form, are no breach"
        case .unsolicitedResponse:
            "no: requests belong to the connection, and a late response is recognized for minutes"
        case .uselessResponse: "yes: the peer may have pruned or reorganized its chain, or know less than this node"
        case .invalidResponse: "no: it is compared with its request; hashes and links prove it"
        case .falseCompactBlock:
            "no: the peer makes it from a block that it has validated; it is compared with the block that has the header's roots"
        case .requestTimeout: "yes: anyone who overloads the peer, or either node's link"
        case .invalidHeader: "yes, at a fork: honest nodes validate headers by the rules that they know"
        case .invalidBlock:
            "yes, at a fork; errors that only execution finds aren't charged, since blocks are relayed before it"
        case .invalidTransaction: "yes: the peer's own rules may allow it"
        case .invalidMessage: "yes: two versions of the topic's owner may differ"
        case .brokenPromise: "yes: the message may be slow, or expired by then"
        case .backoffBreach: "yes: a graft and a prune may cross"
        case .spam: "yes: the peer relays what many have sent it"
        case .wrongFork: "no, but one of the two nodes may not know the fork"
        case .badHandshake: "yes, before a frame with a valid MAC: it is charged to the subnet, or to nobody"
        case .handshakeTimeout: "as for `badHandshake`: a key exchange can be recorded and replayed"
        case .badFrame:
            "no: the MAC is valid. An invalid MAC is no offence: whoever can write into the TCP connection can cause it"
        case .connectionTimeout: "yes: anyone who can cut the link"
        case .slowReader: "yes: anyone who can congest the link"
        case .unreachable: "yes: anybody can announce a false address, so it has no points"
        }
    }
}

extension Merit {
    fileprivate var summary: String {
        switch self {
        case .firstBlock: "a valid block that no other peer has delivered before"
        case .firstTransaction:
            "an accepted transaction that no other peer has delivered before; it shows that a peer isn't idle, and protects no slot"
        case .includedTransaction: "such a transaction that a block has included since"
        case .usefulResponse: "a response that isn't empty; its bytes and its latency count as well"
        }
    }
}
