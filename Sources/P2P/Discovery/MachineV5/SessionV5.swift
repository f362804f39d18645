import StarlingEthCrypto
import StarlingNodeRecord
import StarlingSansIO

/// The keys that this node shares with a peer.
struct SessionV5: Sendable {
    /// Encrypts what this node sends.
    private let writingKey: [UInt8]
    private var readingKey: [UInt8]
    /// The reading key of the previous session. After simultaneous handshakes, the two nodes may disagree about which
    /// session is the latest, so the peer may still encrypt with this key.
    private var formerReadingKey: [UInt8]?
    /// The peer as a contact; nil if its record has no address, because then nobody is to contact it.
    let contact: NodeContact?
    /// The number of messages sent.
    private var sent: UInt32 = 0

    init(writingKey: [UInt8], readingKey: [UInt8], contact: NodeContact?) {
        self.writingKey = writingKey
        self.readingKey = readingKey
        self.contact = contact
    }

    /// Returns a copy of this session that can also decrypt messages of the former one.
    func following(_ former: SessionV5?) -> SessionV5 {
        var session = self
        session.formerReadingKey = former?.readingKey
        return session
    }

    /// The nonce of the next message: a counter, so that none is used twice, and random bytes.
    mutating func nextNonce(random: inout NodeRandom) -> [UInt8] {
        sent &+= 1
        return withUnsafeBytes(of: sent.bigEndian) { Array($0) } + random.bytes(8)
    }

    func seal(_ plaintext: [UInt8], in packet: PacketV5) -> [UInt8] {
        AES128GCM.seal(plaintext, key: writingKey, nonce: packet.nonce, authenticating: packet.head)
    }

    /// Decrypts the packet that was read last; false if it wasn't encrypted in this session.
    func open(_ reader: inout PacketReaderV5) -> Bool {
        if reader.open(with: readingKey) { return true }
        guard let formerReadingKey else { return false }
        return reader.open(with: formerReadingKey)
    }
}
