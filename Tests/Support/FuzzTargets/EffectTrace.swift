import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeCore
import StarlingNodeLists
import StarlingPrimitives

/// A digest of what a node wanted, in order.
struct EffectTrace {
    private var hash = Keccak256()

    var digest: Hash32 { hash.digest() }

    mutating func add(_ effect: KernelEffect) {
        switch effect {
        case .sendDatagram(let bytes, let to): add("datagram \(to)", bytes)
        case .dial(let id, let to, _): add("dial \(id.rawValue) \(to)")
        case .send(let id, let messages):
            for message in messages { add("send \(id.rawValue) \(message.capability) \(message.id)", message.payload) }
        case .disconnect(let id, let reason): add("disconnect \(id.rawValue) \(reason)")
        case .demandAnswer(let id): add("demand \(id.rawValue)")
        case .pause(let id): add("pause \(id.rawValue)")
        case .resume(let id): add("resume \(id.rawValue)")
        case .resolve(let lookup): add("resolve \(lookup.number) \(lookup.host)")
        case .resolveTexts(let lookup): add("texts \(lookup.number) \(lookup.name)")
        case .sendMulticast(let bytes): add("multicast", bytes)
        case .run(let id, let job): add("run \(id.rawValue) \(job.name)")
        case .reply, .event, .topicEvent, .reach, .socket: break
        }
    }

    mutating func add(_ text: String, _ bytes: [UInt8] = []) {
        hash.update(Array(text.utf8) + [0])
        hash.update(bytes)
    }
}
