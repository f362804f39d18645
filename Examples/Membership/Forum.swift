import StarlingP2P

struct Post: Codable {
    let epoch: UInt64
    let text: [UInt8]
    let signature: RingSignature

    var bytes: [UInt8] { (try? MessageCoding.encode(self)) ?? [] }
}

/// A topic on which each member may publish one anonymous post per epoch. Anyone can read and relay the posts.
struct Forum: Capability {
    typealias Message = NoMessages
    /// The text of a post.
    typealias Command = String
    /// A line for the user.
    typealias Event = String

    enum JobResult {
        case signed(Post?)
        /// `post` is nil if its signature is invalid.
        case verified(TopicMessage, post: Post?)
    }

    static let name: CapabilityName = CapabilityName("forum", version: 1)
    static let epochSeconds: UInt64 = 60
    static let (maxTextBytes, maxMembers): (Int, Int) = (1_000, 500)

    let key: PrivateKey
    let ring: [PublicKey]
    /// The name depends on the ring, so nodes with different member lists don't penalize each other.
    let topic: Topic
    private var tags: [UInt64: Set<PublicKey>] = [:]
    private var verifying: [NodeID: Int] = [:]

    init(key: PrivateKey, members: [PublicKey]) {
        (self.key, ring) = (key, Set(members).sorted())
        topic = Topic("forum/" + Keccak256.hash(ring.flatMap(\.bytes)).hex.prefix(58))
    }

    func scope(of epoch: UInt64) -> Hash32 { Keccak256.hash("\(topic) \(epoch)".utf8) }

    mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: topic) }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit("connected to \(peer)") }

    mutating func commandReceived(_ line: String, _ node: inout CapabilityContext<Self>) {
        let (epoch, text): (UInt64, [UInt8]) = (node.unixTime.unixSeconds / Self.epochSeconds, Array(line.utf8))
        guard text.count <= Self.maxTextBytes else { return node.emit("not sent: over \(Self.maxTextBytes) bytes") }
        node.run("sign") { [key, ring, scope = scope(of: epoch), seed = node.random.fork()] in
            var random: NodeRandom = seed
            let signature: RingSignature? = try? RingSignature(
                text, scope: scope, ring: ring, key: key, random: &random)
            return .signed(signature.map { Post(epoch: epoch, text: text, signature: $0) })
        }
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        // Decoding ignores appended fields, so compare the bytes.
        guard let post = try? MessageCoding.decode(Post.self, from: message.bytes), post.bytes == message.bytes,
            post.text.count <= Self.maxTextBytes, post.signature.responses.count == ring.count
        else { return .reject }
        // An honest peer forwards at most one post per member for each of the three valid epochs.
        guard isNew(post, at: node.unixTime), verifying[message.peer.id, default: 0] < 3 * ring.count,
            verifying.values.reduce(0, +) < 30 * ring.count
        else { return .ignore }
        verifying[message.peer.id, default: 0] += 1
        node.run("verify") { [ring, scope = scope(of: post.epoch)] in
            .verified(message, post: post.signature.verifies(post.text, scope: scope, ring: ring) ? post : nil)
        }
        return .later
    }

    mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        switch result {
        case .signed(nil): node.emit("not sent: this node's key isn't a member")
        case .signed(let post?):
            guard keep(post, &node) else { return node.emit("not sent: you have already posted in this minute") }
            node.publish(post.bytes, on: topic)
        case .verified(let message, let post):
            verifying[message.peer.id] = verifying[message.peer.id].flatMap { $0 > 1 ? $0 - 1 : nil }
            guard let post else { return node.judge(message, .reject) }
            // A second post isn't the peer's fault: the peer may not have seen the first.
            node.judge(message, keep(post, &node) ? .accept : .ignore)
        }
    }

    private func isNew(_ post: Post, at time: Instant) -> Bool {
        let now: UInt64 = time.unixSeconds / Self.epochSeconds
        return post.epoch <= now + 1 && post.epoch + 1 >= now && tags[post.epoch]?.contains(post.signature.tag) != true
    }

    /// Records the tag of a verified post. An unverified tag could silence the member that it belongs to.
    private mutating func keep(_ post: Post, _ node: inout CapabilityContext<Self>) -> Bool {
        guard isNew(post, at: node.unixTime) else { return false }
        tags = tags.filter { $0.key + 2 >= post.epoch }
        tags[post.epoch, default: []].insert(post.signature.tag)
        node.emit("\(post.signature.tag.hex.prefix(8)): \(String(decoding: post.text, as: UTF8.self))")
        return true
    }
}
