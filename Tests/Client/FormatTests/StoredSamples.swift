import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTrie

@testable import StarlingPeerBook
@testable import StarlingQBFT
@testable import StarlingStorage

/// The records of a node's folder.
enum StoredSamples {
    static func all() throws -> [(name: String, bytes: [UInt8])] {
        let store = MemoryStore()
        try addChain(to: store)
        try addStates(to: store)
        try addIncomingState(to: store)
        try addIndexes(to: store)
        var samples: [(String, [UInt8])] = []
        for column in ChainStore.columns {
            var table: [UInt8] = []
            store.scan(column, from: nil, reverse: false, limit: .max) { key, value in
                if column == .metadata {
                    samples.append(("metadata \(String(decoding: key, as: UTF8.self))", value))
                } else {
                    var writer = RLPWriter()
                    writer.write(key)
                    writer.write(value)
                    table += writer.bytes
                }
                return true
            }
            if column != .metadata { samples.append((column.name, table)) }
        }
        return samples + consensus() + peers()
    }

    private static func addChain(to store: MemoryStore) throws {
        let chain = ChainStore(store)
        try chain.claim(for: ChainIdentity(genesisHash: Samples.hashes[0], networkID: 7))
        let block = Samples.block(300)
        var batch = WriteBatch()
        batch.put(block: block, receipts: Samples.receipts, totalDifficulty: 600)
        batch.putCanonical(block)
        batch.putHead(block.hash)
        batch.put(.safe, block.hash)
        batch.put(.finalized, block.hash)
        batch.put(accessList: [0xc0], number: 300, hash: block.hash)
        batch.put(senders: Samples.addresses, of: BlockID(number: 300, hash: Samples.hashes[0]))
        batch.put(code: [0x60, 0], hash: Keccak256.hash([0x60, 0]))
        batch.put(firstMissing: 9, in: .bodies)
        var trusted = TrustedChain()
        trusted.segments = [
            .init(top: BlockID(number: 500, hash: Samples.hashes[0]), low: 400, next: Samples.hashes[1], isJoined: true)
        ]
        batch.put(trusted)
        batch.put(trusted: Samples.hashes[2], number: 499, header: nil)
        store.write(batch, durable: false)
        _ = try chain.dropHistory(below: 3, limit: 8)
    }

    /// A state, a block that changes it, another one beside that, and parts of a state that is being fetched.
    private static func addStates(to store: MemoryStore) throws {
        let chain = ChainStore(store)
        let parent = BlockID(number: 299, hash: Samples.hashes[3])
        var builder = StateTrieBuilder()
        var batch = WriteBatch()
        for hash in (0..<20).map({ Keccak256.hash([8, $0 as UInt8]) }).sorted() {
            for slot in Samples.hashes.sorted() {
                try builder.add(slot: [5], at: slot, of: hash)
                batch.put(slot: [5], at: slot, of: hash)
            }
            batch.put(account: try builder.add(Account(nonce: 1, balance: 2), at: hash), at: hash)
        }
        let root = builder.finish()
        batch.put(builder.takeNodes())
        batch.finishState(after: parent, root: root)
        batch.put(.numbers, parent.hash.bytes, [0, 0, 0, 0, 0, 0, 1, 43])
        store.write(batch, durable: false)
        for (index, isHead) in [false, true].enumerated() {
            let reader = try chain.state(after: parent.hash)
            var tries = try StateTries(reader)
            let hash = Keccak256.hash([8, 3])
            let account = Account(nonce: 2, balance: UInt256(UInt64(index + 9)))
            _ = try tries.update(account, replacing: try reader.account(hash), at: hash)
            var batch = WriteBatch()
            let block = BlockID(number: 300, hash: Samples.hashes[index])
            try chain.put(tries.commit(), after: block, parent: parent.hash, isHead: isHead, into: &batch)
            store.write(batch, durable: false)
        }
        batch = WriteBatch()
        batch.put(MissingPart.accounts(.all))
        batch.put(
            MissingPart.slots(MissingSlots(of: Samples.hashes[0], root: Samples.hashes[1], in: Samples.hashes[2])))
        batch.put(MissingPart.code(Samples.hashes[0]))
        batch.put(MissingPart.changes(since: parent))
        batch.put(stateProgress: [1])
        batch.stage(accounts: [0xc0], from: Samples.hashes[0])
        batch.stage(slots: [0xc0], of: Samples.hashes[0], from: Samples.hashes[1])
        let nodes = [
            StateNode(owner: .zero, path: [], encoding: [1]), StateNode(owner: .zero, path: [9, 1], encoding: [2]),
        ]
        _ = batch.stage(
            PackedEntries(nodes.map { ($0.path, $0.encoding) }), of: .zero, in: HashRange.all.split(into: 2)[1])
        batch.stage(newer: Account(nonce: 1), at: Samples.hashes[0])
        store.write(batch, durable: false)
    }

    private static func addIndexes(to store: MemoryStore) throws {
        let sources: [any IndexSource] = [try LogSource(ChainStore(store), store), try StateHistorySource(store)]
        for source in sources {
            var batch = WriteBatch()
            var manifest = try IndexManifest(of: type(of: source).column, in: store)
            var segment = manifest.makeSegment(
                from: 300, through: BlockID(number: 300, hash: Samples.hashes[0]), &batch)
            segment.append(try source.read(300..<301, limit: .max).postings.sorted(), to: &batch)
            manifest.insert(segment)
            manifest.merge = IndexManifest.Merge(output: segment, next: Posting(term: 1, position: 2))
            manifest.write(to: &batch)
            store.write(batch, durable: false)
        }
    }

    private static func addIncomingState(to store: MemoryStore) throws {
        var batch = WriteBatch()
        IncomingState.begin(in: &batch)
        // Only the marker, because the rest would delete other samples.
        var marker = WriteBatch()
        for case .put(let column, let key, let value) in batch.changes { marker.put(column, key, value) }
        store.write(marker, durable: false)
        batch = WriteBatch()
        batch.put(account: Account(nonce: 1), at: Samples.hashes[0])
        batch.put(slot: [1], at: Samples.hashes[1], of: Samples.hashes[0])
        batch.put([StateNode(owner: .zero, path: [], encoding: [1])])
        batch.finishState(after: BlockID(number: 300, hash: Samples.hashes[0]), root: Samples.hashes[1])
        try IncomingState(of: ChainStore(store))?.chain.store.write(batch, durable: false)
    }

    private static func consensus() -> [(String, [UInt8])] {
        var snapshot = CliqueSnapshot(number: 8, hash: Samples.hashes[0], signers: Samples.addresses)
        var header = Header()
        header.number = 9
        header.beneficiary = Samples.addresses[3]
        try? snapshot.apply(header, hash: Samples.hashes[1], signer: Samples.addresses[0], epoch: 30_000)
        var tally = ValidatorTally(validators: Samples.addresses.sorted())
        let vote = BFTExtraData.Vote(recipient: Samples.addresses[2], adds: false)
        tally.apply(vote, by: Samples.addresses[0], number: 9, epoch: 30_000)
        let prepare = Signed(Prepare(height: 300, round: 1, digest: Samples.hashes[0]), by: Samples.keys[0])
        let lock = PreparedBlock(round: 1, block: Samples.block(300), prepares: [prepare])
        return [
            ("consensus clique snapshot", snapshot.sample), ("consensus qbft tally", tally.sample),
            ("qbft voting record", VotingRecord(height: 300, round: 2, lock: lock).sample),
            ("transactions file", Array(Hex.encode(PooledTransaction(Samples.transactions[0]).encoded).utf8)),
        ]
    }

    private static func peers() -> [(String, [UInt8])] {
        let id = Samples.keys[0].publicKey.nodeID
        var standing = Standing(asOf: Samples.now)
        standing.tallies = [
            Standing.OffenceTally(
                offence: .invalidBlock, count: 2, last: Samples.now, points: 50, remainingNanoseconds: 1_000_000)
        ]
        standing.ban = Standing.Ban(until: Samples.now + .seconds(60), offence: .invalidBlock)
        let contact = NodeContact(
            publicKey: Samples.keys[0].publicKey, ip: Samples.endpoint.ip, udpPort: 1, tcpPort: 2,
            record: Samples.record)
        let known = KnownContacts.Entry(contact: contact, lastMet: Samples.now, isProven: true, contribution: .blocks)
        let records = [
            ("standing", standing.record(of: id)),
            ("subnet", SubnetScores.Entry(clearAt: Samples.now).record(of: Subnet(Samples.endpoint.ip))),
            ("address", Standings.AddressBan(nodes: [id], until: Samples.now).record(of: Samples.endpoint.ip)),
            ("contact", known.record(anchorRank: 1)),
        ]
        return records.map { ("peers \($0.0)", $0.1.key + $0.1.value) }
    }
}
