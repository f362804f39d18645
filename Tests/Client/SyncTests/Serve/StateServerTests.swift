import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingSync
import StarlingTestTries
import StarlingTrie
import Testing

@Suite("Serving states (snap)")
struct StateServerTests {
    private static let count = 300
    private let store: ChainStore
    private let server: StateServer
    private let root: Hash32
    private let accounts: [Hash32]
    /// An account with bytecode and storage.
    private let contract: Hash32

    init() throws {
        var genesis = Genesis.devnet(chainID: 7)
        var alloc: [GenesisAllocation] = []
        for index in 1...Self.count {
            let address = Address(lastBytesOf: Keccak256.hash([UInt8(index & 255), UInt8(index >> 8)]))
            var account = GenesisAccount(balance: UInt256(UInt64(index)))
            if index == 5 {
                account.code = [1, 2, 3]
                for slot in 1...UInt8(200) {
                    account.storage[Keccak256.hash([slot])] = Hash32([UInt8](repeating: 0, count: 31) + [slot]) ?? .zero
                }
            }
            alloc.append(GenesisAllocation(address: address, account: account))
        }
        genesis.setAlloc(alloc)
        let chain = ChainStore(MemoryStore())
        root = try GenesisState.commit(genesis, into: chain).header.stateRoot
        (store, server) = (chain, StateServer(chain))
        accounts = alloc.map { Keccak256.hash($0.address) }.sorted()
        contract = Keccak256.hash(alloc[4].address)
    }

    /// Returns the items of the response. Both messages are encoded and decoded on the way.
    private func respond(_ request: SnapRequest, maxBytes: Int = StateServer.maxBytes) throws -> RLPReader {
        func sent(_ message: SnapMessage, version: UInt64) throws -> SnapMessage {
            var writer = RLPWriter()
            message.encode(version: version, into: &writer)
            return try SnapMessage(id: message.id, payload: writer.bytes[...], version: version)
        }
        let version: UInt64 = if case .accessLists = request { 2 } else { 1 }
        guard case .request(9, let received) = try sent(.request(id: 9, request), version: version),
            case let response = try server.response(to: received, id: 9, maxBytes: maxBytes),
            case .response(_, 9, let items) = try sent(response, version: version)
        else { throw RLPError.invalidValue }
        #expect(received == request)
        return RLPReader(items)
    }

    private func entries(_ list: RLPReader) throws -> (keys: [[UInt8]], values: [[UInt8]]) {
        var (list, keys, values) = (list, [[UInt8]](), [[UInt8]]())
        while !list.isAtEnd {
            var item = try list.readList()
            keys.append(Array(try item.readBytes()))
            values.append(Array(item.nextIsList == true ? try item.readRaw() : try item.readBytes()))
        }
        return (keys, values)
    }

    private func proof(_ reader: inout RLPReader) throws -> [[UInt8]] {
        var (list, nodes) = (try reader.readList(), [[UInt8]]())
        while !list.isAtEnd { nodes.append(Array(try list.readBytes())) }
        return nodes
    }

    @Test("serves all accounts in ranges, each with a valid proof")
    func accountRanges() throws {
        var (first, found) = (Hash32.zero, [Hash32]())
        while true {
            var reply = try respond(.accounts(root: root, origin: first, limit: SnapRequest.lastHash, bytes: 2_000))
            let (keys, values) = try entries(reply.readList())
            let full = try values.map { try Account(slim: $0).rlp }
            let hasMore = try RangeProof.verify(
                root: root, first: first.bytes, keys: keys, values: full, nodes: try proof(&reply))
            found += keys.compactMap { Hash32($0) }
            guard hasMore, let last = found.last else { break }
            first = try #require(accounts.first { $0 > last })
        }
        #expect(found == accounts)
        // There is nothing from the last hash on, and that is proved too.
        var reply = try respond(
            .accounts(root: root, origin: SnapRequest.lastHash, limit: SnapRequest.lastHash, bytes: 2_000))
        #expect(try entries(reply.readList()).keys.isEmpty)
        let nodes = try proof(&reply)
        #expect(
            try !RangeProof.verify(root: root, first: SnapRequest.lastHash.bytes, keys: [], values: [], nodes: nodes))
    }

    @Test("a whole storage trie has no proof, and a partial one has")
    func slots() throws {
        let storage = try #require(try store.state(root: root)?.account(contract)).storageRoot
        for bytes in [UInt64(100_000), 1_000] {
            var reply = try respond(
                .slots(root: root, accounts: [contract], origin: .zero, limit: SnapRequest.lastHash, bytes: bytes))
            var lists = try reply.readList()
            let (keys, values) = try entries(lists.readList())
            let nodes = try proof(&reply)
            #expect(nodes.isEmpty == (keys.count == 200))
            let hasMore = try RangeProof.verify(
                root: storage, first: Hash32.zero.bytes, keys: keys, values: values, nodes: nodes.isEmpty ? nil : nodes)
            #expect(hasMore == (bytes == 1_000))
        }
    }

    @Test("slots that end at the limit have a proof, so that the range can be checked")
    func limitedSlots() throws {
        let storage = try #require(try store.state(root: root)?.account(contract)).storageRoot
        for origin in [Hash32.zero, Hash32([UInt8](repeating: 0x20, count: 32)) ?? .zero] {
            let limit = try #require(Hash32([UInt8](repeating: 0x80, count: 32)))
            var reply = try respond(
                .slots(root: root, accounts: [contract, contract], origin: origin, limit: limit, bytes: 100_000))
            var lists = try reply.readList()
            let (keys, values) = try entries(lists.readList())
            // The proof ends the response.
            #expect(lists.isAtEnd && keys.count > 50 && keys.count < 150)
            let nodes = try proof(&reply)
            #expect(
                try RangeProof.verify(
                    root: storage, first: origin.bytes, keys: keys, values: values, nodes: nodes.isEmpty ? nil : nodes))
        }
    }

    @Test("serves bytecode and trie nodes; unknown items are omitted or get a placeholder")
    func codesAndNodes() throws {
        var codes = try respond(.codes([root, Keccak256.hash([1, 2, 3]), .emptyCodeHash], bytes: 1_000))
        #expect(try proof(&codes) == [[1, 2, 3], []])
        var nodes = try respond(
            .nodes(root: root, paths: [[[0]], [contract.bytes, [0]], [[0, 1, 2, 3, 4, 5]]], bytes: 9_000))
        let found = try proof(&nodes)
        #expect(found.count == 3 && Keccak256.hash(found[0]) == root && found[2].isEmpty)
        #expect(throws: StateServer.InvalidRequest.self) {
            try server.response(to: .nodes(root: root, paths: [[]], bytes: 9), id: 1, maxBytes: 9)
        }
        var lists = try respond(.accessLists([root], bytes: 100))
        #expect(Array(try lists.readRaw()) == [0xc1, 0x80])
    }

    @Test("a long request for trie nodes gets the first 1,024, wherever it is cut", arguments: [700, 1_500], 0...2)
    func manyNodes(storageSets: Int, accountPaths: Int) throws {
        let sets =
            Array(repeating: [[0]], count: accountPaths) + Array(repeating: [contract.bytes, [0]], count: storageSets)
        let message = SnapMessage.request(id: 9, .nodes(root: root, paths: sets, bytes: .max))
        var writer = RLPWriter()
        message.encode(version: 1, into: &writer)
        guard case .request(_, let request) = try SnapMessage(id: message.id, payload: writer.bytes[...], version: 1)
        else { throw RLPError.invalidValue }
        var nodes = try respond(request)
        #expect(try proof(&nodes).count == min(sets.count, SnapRequest.maxCount))
    }

    @Test("the response is empty for an unknown state, or without upload capacity")
    func empty() throws {
        let request = SnapRequest.accounts(root: contract, origin: .zero, limit: SnapRequest.lastHash, bytes: 9_000)
        for reply in [
            try respond(request),
            try respond(.accounts(root: root, origin: .zero, limit: SnapRequest.lastHash, bytes: 9), maxBytes: 0),
        ] { #expect(Array(reply.remaining) == [0xc0, 0xc0]) }
    }
}
