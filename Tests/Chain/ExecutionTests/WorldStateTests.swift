import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

struct WorldStateTests {
    @Test func anEmptyStateHasTheEmptyRoot() throws {
        var state = WorldState()
        #expect(try state.root() == .emptyTrieRoot)
        #expect(try state.account(Address()) == nil)
        try state.add(5, to: Address())
        #expect(try state.root() != .emptyTrieRoot)
        try state.setAccount(nil, at: Address())
        #expect(try state.root() == .emptyTrieRoot)
    }

    @Test func accountsSlotsAndCodeComeBack() throws {
        let address = Address(repeating: 1)
        let other = Address(repeating: 2)
        var states = StateChain()
        var state = WorldState()
        try state.setAccount(Account(nonce: 3, balance: 9), at: address)
        try state.setCode([1, 2, 3], of: address)
        try state.setSlot(.zero, of: address, to: 5)
        try state.setSlot(.emptyCodeHash, of: address, to: UInt256.max)
        try state.add(1, to: other)
        try states.commit(&state)
        // The same value goes on, and another one is read from the store.
        var read = try states.state()
        for _ in 0..<2 {
            #expect(try read.account(address)?.nonce == 3)
            #expect(try read.account(address)?.balance == 9)
            #expect(try read.account(other) == Account(balance: 1))
            #expect(try read.code(of: address) == [1, 2, 3])
            #expect(try read.code(of: other) == [])
            #expect(try read.slot(.zero, of: address) == 5)
            #expect(try read.slot(.emptyCodeHash, of: address) == UInt256.max)
            #expect(try read.slot(.emptyListHash, of: address) == 0)
            #expect(try read.slot(.zero, of: other) == 0)
            swap(&read, &state)
        }
        // Changed again, by both.
        for index in 0..<2 {
            var next = index == 0 ? state : read
            var states = states
            try next.setSlot(.zero, of: address, to: 0)
            try next.setSlot(.emptyListHash, of: address, to: 8)
            try states.commit(&next)
            var again = try states.state()
            #expect(try again.slot(.zero, of: address) == 0)
            #expect(try again.slot(.emptyListHash, of: address) == 8)
            #expect(try again.slot(.emptyCodeHash, of: address) == UInt256.max)
        }
    }

    @Test func rootsInBetweenLoseNothing() throws {
        let address = Address(repeating: 1)
        var state = WorldState()
        try state.add(1, to: address)
        try state.setSlot(.zero, of: address, to: 5)
        _ = try state.root()
        try state.setSlot(.emptyCodeHash, of: address, to: 6)
        let between = try state.root()
        var states = StateChain()
        #expect(try states.commit(&state) == between)
        var read = try states.state()
        #expect(try read.slot(.zero, of: address) == 5)
        #expect(try read.slot(.emptyCodeHash, of: address) == 6)
    }

    @Test func anAccountThatComesBackHasNoOldStorage() throws {
        let address = Address(repeating: 1)
        for isReadAgain in [false, true] {
            for hasRootBetween in [false, true] {
                var states = StateChain()
                var state = WorldState()
                try state.add(1, to: address)
                try state.setSlot(.zero, of: address, to: 5)
                try state.setSlot(.emptyListHash, of: address, to: 6)
                try states.commit(&state)
                if isReadAgain { state = try states.state() }
                try state.setAccount(nil, at: address)
                if hasRootBetween { #expect(try state.root() == .emptyTrieRoot) }
                try state.add(2, to: address)
                #expect(try state.slot(.zero, of: address) == 0)
                try state.setSlot(.emptyCodeHash, of: address, to: 1)
                if hasRootBetween { _ = try state.root() }
                #expect(try state.slot(.emptyListHash, of: address) == 0)
                try states.commit(&state)
                var read = try states.state()
                #expect(try read.slot(.zero, of: address) == 0)
                #expect(try read.slot(.emptyCodeHash, of: address) == 1)
                #expect(try states.chain.verifyState()?.slots == 1)
            }
        }
    }

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func rollingBackRestoresTheRoot(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        var state = WorldState()
        for index in 0..<5 as Range<UInt8> {
            try state.add(UInt256(UInt64(index)), to: Address(repeating: index))
            try state.setSlot(.zero, of: Address(repeating: index), to: 1)
        }
        var states = StateChain()
        let root = try states.commit(&state)
        state = try states.state()
        for _ in 0..<10 {
            let outer = state.snapshot()
            var inner: WorldState.Snapshot?
            var expected: UInt256?
            let probe = Address(repeating: UInt8.random(in: 0..<8, using: &random))
            for step in 0..<10 {
                let address = Address(repeating: UInt8.random(in: 0..<8, using: &random))
                switch Int.random(in: 0..<4, using: &random) {
                case 0: try state.add(7, to: address)
                case 1: try state.setAccount(nil, at: address)
                case 2: try state.setCode([UInt8(step)], of: address)
                default: try state.setSlot(.zero, of: address, to: UInt256(UInt64(step)))
                }
                if step == 4 {
                    inner = state.snapshot()
                    expected = try state.account(probe)?.balance
                }
            }
            if let inner { state.roll(backTo: inner) }
            #expect(try state.account(probe)?.balance == expected)
            state.roll(backTo: outer)
            for index in 0..<5 as Range<UInt8> {
                #expect(try state.account(Address(repeating: index))?.balance == UInt256(UInt64(index)))
                #expect(try state.slot(.zero, of: Address(repeating: index)) == 1)
            }
            #expect(try state.root() == root)
        }
    }

    @Test func damagedAccountsAreErrors() throws {
        let address = Address(repeating: 1)
        let states = StateChain()
        var batch = WriteBatch()
        batch.put(.accounts, Keccak256.hash(address).bytes, [1, 2, 3])
        batch.put(account: Account(storageRoot: .zero), at: Keccak256.hash(Address()))
        batch.put(slot: [0xc0], at: Keccak256.hash(Hash32()), of: Keccak256.hash(Address()))
        states.store.write(batch, durable: false)
        var state = try states.state()
        #expect(throws: ExecutionError.self) { try state.account(address) }
        #expect(throws: ExecutionError.malformedState(Address())) { try state.slot(.zero, of: Address()) }
        var missing = WorldState()
        try missing.setAccount(Account(codeHash: .zero), at: address)
        #expect(throws: ExecutionError.malformedState(address)) { try missing.code(of: address) }
    }

    @Test func theSameChangesMakeTheSameBatch() throws {
        func batch(_ order: [UInt8]) throws -> [WriteBatch.Change] {
            let states = StateChain()
            var state = try states.state()
            for index in order {
                try state.add(UInt256(UInt64(index)), to: Address(repeating: index))
                try state.setCode([index], of: Address(repeating: index))
                try state.setSlot(.zero, of: Address(repeating: index), to: 1)
            }
            var batch = WriteBatch()
            try states.chain.put(
                state.commit(), after: BlockID(number: 1, hash: .zero), parent: states.head.hash, isHead: true,
                into: &batch)
            return batch.changes
        }
        let order = Array(1...50 as ClosedRange<UInt8>)
        #expect(try batch(order) == batch(order.reversed()))
    }

    /// What a node does that follows a chain by the access lists of its blocks.
    @Test func changesAreAppliedWithoutExecution() throws {
        let (contract, user, empty) = (Address(repeating: 1), Address(repeating: 2), Address(repeating: 3))
        var states = StateChain()
        var state = WorldState()
        try state.setAccount(Account(nonce: 1, balance: 7), at: contract)
        try state.setCode([1, 2], of: contract)
        try state.setSlot(.zero, of: contract, to: 5)
        try state.setSlot(.emptyListHash, of: contract, to: 6)
        try state.add(9, to: user)
        try state.setAccount(Account(), at: empty)
        try states.commit(&state)
        state = try states.state()
        try state.apply([
            AccountChange(contract, balance: 8, slots: [.zero: 0, .emptyCodeHash: 1]),
            AccountChange(user, balance: 0),
            AccountChange(Address(repeating: 4), nonce: 1, code: [7]),
            // Only read, so it stays.
            AccountChange(empty),
        ])
        let root = try states.commit(&state)
        // The same by other ways.
        var expected = WorldState()
        try expected.setAccount(Account(nonce: 1, balance: 8), at: contract)
        try expected.setCode([1, 2], of: contract)
        try expected.setSlot(.emptyListHash, of: contract, to: 6)
        try expected.setSlot(.emptyCodeHash, of: contract, to: 1)
        try expected.setAccount(Account(), at: empty)
        try expected.setAccount(Account(nonce: 1), at: Address(repeating: 4))
        try expected.setCode([7], of: Address(repeating: 4))
        #expect(try expected.root() == root)
        var read = try states.state()
        #expect(try read.code(of: Address(repeating: 4)) == [7])
        #expect(try read.account(user) == nil)
    }
}
