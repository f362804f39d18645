import Foundation
import StarlingEthRuntime
import Testing

@testable import StarlingEthNode

@Suite("The signing rule for one validator")
struct RuleTests {
    private let scratch: Scratch = .init()
    private let machine: Machine

    init() { machine = Machine(key: 0, dataDirectory: scratch.newDirectory(), keyDirectory: scratch.newDirectory()) }

    private var isOpen: Bool { machine.gate?.isOpen == true }

    /// Signs blocks 1 to 5 at the times 101 to 105, and stops.
    private func signBlocks(peers: [Int] = [0]) throws {
        try machine.start(at: 100)
        try machine.observe(peers: peers, at: 100)
        for time in UInt64(101)...105 {
            try machine.sign(at: time)
            try add(at: time, signers: [0])
        }
        machine.stop()
    }

    private func add(at time: UInt64, signers: Set<Int>) throws {
        try machine.importBlock(.init(id: Int(time), timestamp: time, signers: signers), at: time)
    }

    private func restart(at time: UInt64 = 200, peers: [Int] = [], resumeAfter: UInt64? = nil) throws {
        try machine.start(at: time, override: resumeAfter.map { .init(block: $0) })
        for time in [time, time + 10] { try machine.observe(peers: peers, at: time) }
    }

    private func rewind(to head: Int) {
        machine.blocks.removeLast(machine.blocks.count - head)
        machine.markRolledBack()
    }

    @Test func aValidatorThatWasAlwaysAloneWaitsToo() throws {
        try signBlocks(peers: [])
        rewind(to: 2)
        try restart(at: 300)
        #expect(machine.warning?.contains("peers supply block 5") == true)
    }

    @Test(arguments: [false, true]) func aRecordThatAnEarlierReleaseLeftAtZeroCoversItsDatabase(isRestored: Bool) throws
    {
        try machine.install(Database(blocks: [.init(id: 1, timestamp: 50, signers: [0])], record: SigningRecord()))
        if !isRestored { unlink(machine.marker) }
        let content = "00000000000000000000\n/chain\n"
        try content.write(toFile: machine.recordPaths[0], atomically: true, encoding: .utf8)
        try restart()
        #expect(isOpen == !isRestored)
    }

    @Test(arguments: [(2_048, nil, true), (2_048, 1, false), (2_049, nil, false)] as [(Int, Int?, Bool)])
    func aKeyIsNewOnlyIfTheChainLacksItsSeal(length: Int, sealed: Int?, isNew: Bool) throws {
        machine.blocks = (1...length).map { .init(id: $0, timestamp: 50, signers: [$0 == sealed ? 0 : 1]) }
        try restart()
        #expect(isOpen == isNew)
    }

    @Test(arguments: [true, false]) func aDownloadedSealAboveTheRecordStopsTheValidator(isFinalAtOnce: Bool) throws {
        machine.isFinalAtOnce = isFinalAtOnce
        try restart()
        try machine.importBlock(.init(id: 1, timestamp: 50, signers: [1]), at: 210)
        #expect(isOpen)
        try machine.importBlock(.init(id: 2, timestamp: 51, signers: [0]), at: 210)
        try machine.observe(peers: [2], at: 210)
        try restart(at: 300, peers: [2])
        #expect(!isOpen)
        try add(at: 311, signers: [1])
        try machine.observe(peers: [3], at: 311)
        #expect(isOpen)
    }

    @Test func aSealFromTheFirstSecondIsNotTakenForAnOldOne() throws {
        machine.isFinalAtOnce = false
        try machine.start(at: 200)
        try add(at: 200, signers: [0])
        #expect(isOpen)
    }

    @Test(arguments: [[], [1]]) func aLateReportOfItsNodeIDCountsUntilAPeerHasItsBlocks(peers: [Int]) throws {
        try restart()
        try machine.sign(at: 210)
        try add(at: 210, signers: [0])
        machine.isRefused = true
        try machine.observe(peers: peers, at: 211)
        #expect(isOpen == !peers.isEmpty)
    }

    @Test func theOwnersOverrideLastsUntilTheNextStart() throws {
        try machine.start(at: 200, override: .atPeersHead)
        for number in [1, 3] {
            try machine.importBlock(.init(id: number, timestamp: 50, signers: [0]), at: 210)
            for time in [UInt64(210), 220] { try machine.observe(peers: [], at: time) }
            try machine.observe(peers: [number + 1], at: 220)
            #expect(!isOpen)
            for time in [UInt64(220), 230] { try machine.observe(peers: [number], at: time) }
            #expect(isOpen)
            try machine.importBlock(.init(id: 9, timestamp: 51, signers: [1]), at: 230)
        }
    }

    @Test func onlyAValidatorWithoutBlocksHeedsAReportOfItsNodeID() throws {
        machine.isRefused = true
        try restart()
        #expect(machine.warning?.hasPrefix("another node with this validator's ID") == true)
        #expect(try machine.resume(peers: [], at: 210) == .alone)
        #expect(try machine.resume(peers: [], at: 210, isForced: true) == .resumed && isOpen)
        try add(at: 211, signers: [1])
        try restart(at: 300)
        #expect(isOpen)
    }

    @Test(arguments: [(4, false, true), (3, false, false), (3, true, true)])
    func withoutAPeerOnlyForceLowersTheRecordFar(head: Int, isForced: Bool, resumes: Bool) throws {
        try signBlocks()
        rewind(to: head)
        try restart()
        #expect(try machine.resume(peers: [], at: 210, isForced: isForced) == (resumes ? .resumed : .alone))
        machine.blocks = []
        machine.markRolledBack()
        try machine.start(at: 300, override: .init(block: 0, isForced: isForced))
        for time in [UInt64(300), 310] { try machine.observe(peers: [], at: time) }
        #expect(isOpen == isForced)
    }

    @Test func aSecondRestoreDoesNotTrustTheFilesThatTheFirstCreated() throws {
        try signBlocks()
        let backup = Database(blocks: Array(machine.blocks.prefix(2)))
        for path in machine.recordPaths { unlink(path) }
        for database in [backup, backup, nil] {
            try machine.install(database)
            try restart()
            #expect(machine.warning?.contains("the other validators seal a new block") == true)
        }
    }

    @Test func aRecordOfZeroSaysNothingAboutAnotherDatabase() throws {
        try restart()
        try machine.install(Database(blocks: [.init(id: 1, timestamp: 50, signers: [0])]))
        try restart(at: 300)
        #expect(machine.warning?.contains("the other validators seal a new block") == true)
    }

    @Test func theOptionWaitsForAPeerThatIsAhead() throws {
        try signBlocks()
        rewind(to: 2)
        try restart(peers: [5], resumeAfter: 2)
        #expect(!isOpen)
        try machine.observe(peers: [2], at: 220)
        #expect(isOpen)
    }

    @Test func onlyANewConflictingBlockOfItsKeyStopsTheValidator() throws {
        try signBlocks()
        try restart()
        for (timestamp, staysOpen) in [(150, true), (205, false)] as [(UInt64, Bool)] {
            machine.seeConflict(.init(number: 1, timestamp: timestamp), at: 210)
            #expect(isOpen == staysOpen)
        }
    }

    @Test func anotherKeysRecordSaysNothing() throws {
        try signBlocks()
        let peer = Machine(key: 1, dataDirectory: scratch.newDirectory(), keyDirectory: scratch.newDirectory())
        peer.blocks = machine.blocks
        try peer.start(at: 110)
        try peer.sign(at: 110)
        try machine.install(peer.database)
        try restart()
        #expect(isOpen)
    }

    @Test(arguments: [1, 8, 9]) func aDatabaseKeepsTheRecordsOfEightFormerKeys(otherKeys: Int) throws {
        try signBlocks()
        try restart()
        try machine.sign(at: 210)
        for key in 1...otherKeys { try machine.start(at: 220, otherKey: key) }
        try restart(at: 300)
        #expect(isOpen == (otherKeys <= 8))
    }

    @Test(arguments: [true, false], [true, false])
    func anotherKeyDoesNotHideARestore(keepsFiles: Bool, otherKeyHasFiles: Bool) throws {
        if otherKeyHasFiles { try machine.start(at: 90, otherKey: 1) }
        try signBlocks()
        try restart()
        try machine.sign(at: 210)
        try machine.install(machine.database)
        for path in machine.recordPaths where !keepsFiles { unlink(path) }
        try machine.start(at: 220, otherKey: 1)
        try restart(at: 300)
        #expect(!isOpen)
    }

    @Test func aNewKeyIgnoresARestoreOnceTheChainHasANewBlock() throws {
        try signBlocks()
        try machine.install(machine.database)
        try restart()
        try machine.sign(at: 220)
        try add(at: 220, signers: [0])
        try machine.start(at: 230, otherKey: 1)
        #expect(machine.gate?.isSuspended == false)
    }

    @Test func theOverrideIsRefusedWhileAPeerIsAheadAndCountsOnce() throws {
        try signBlocks()
        rewind(to: 2)
        try machine.start(at: 200)
        #expect(try machine.resume(peers: [], at: 200) == .starting)
        #expect(try machine.resume(peers: [2, 3], at: 201) == .behind)
        try machine.observe(peers: [2], at: 210)
        #expect(try machine.resume(peers: [2], at: 210) == .resumed)
        try restart(at: 300)
        #expect(try isOpen && machine.resume(peers: [], at: 310) == .notWaiting)
        rewind(to: 1)
        try restart(at: 400)
        #expect(!isOpen)
    }

    @Test func theOptionNeedsItsHeadOrARunningChain() throws {
        try signBlocks()
        rewind(to: 2)
        try restart(resumeAfter: 1)
        #expect(!isOpen)
        try add(at: 220, signers: [1])
        try restart(at: 230, resumeAfter: 4)
        #expect(!isOpen)
        try restart(at: 250, resumeAfter: 2)
        #expect(isOpen)
    }

    @Test func aNewSignatureOfAnotherNodeStopsTheValidatorAcrossRestarts() throws {
        try signBlocks()
        try restart(at: 150)
        try machine.sign(at: 160)
        try restart()
        // Its own earlier signatures, and other keys' new ones, say nothing.
        try machine.importBlock(.init(id: 6, timestamp: 199, signers: [0]), at: 210)
        try add(at: 211, signers: [1])
        #expect(isOpen)
        try add(at: 212, signers: [0, 1])
        try add(at: 220, signers: [1])
        try machine.observe(peers: [9], at: 220)
        #expect(machine.warning?.hasPrefix("another node has signed block 8") == true)
        machine.blocks.removeLast()
        try restart(at: 300)
        #expect(!isOpen)
    }

    @Test func aBlockOfItsOwnKeyDoesNotEndTheWaitForOtherValidators() throws {
        try machine.install(Database())
        try restart()
        try restart(at: 300)
        try machine.importBlock(.init(id: 1, timestamp: 250, signers: [0]), at: 310)
        try machine.observe(peers: [1], at: 310)
        #expect(!isOpen)
        try add(at: 311, signers: [1])
        try machine.observe(peers: [2], at: 311)
        #expect(isOpen)
    }

    @Test(arguments: [true, false]) func noEngineAllowsANewChainOrASecondNode(isFinalAtOnce: Bool) throws {
        machine.isFinalAtOnce = isFinalAtOnce
        try signBlocks()
        try restart()
        let second = Machine(key: 0, dataDirectory: scratch.newDirectory(), keyDirectory: machine.keyDirectory)
        second.isFinalAtOnce = isFinalAtOnce
        try second.start(at: 200)
        #expect(second.warning == SigningStatus.lockWarning)
        try machine.install(nil)
        try machine.start(at: 300)
        try machine.observe(peers: [0], at: 300)
        #expect(!isOpen)
        try machine.observe(peers: [0], at: 304)
        #expect(machine.warning?.hasSuffix("to start the network over, restart with --miner.resume-after 0") == true)
    }

    @Test func aLockedStartLeavesTheWaitOfARewindToTheNext() throws {
        try signBlocks()
        try restart()
        let second = Machine(key: 0, dataDirectory: scratch.newDirectory(), keyDirectory: machine.keyDirectory)
        try second.install(Database(blocks: Array(machine.blocks.prefix(2)), record: machine.database.record))
        try second.start(at: 300)
        #expect(second.warning == SigningStatus.lockWarning)
        machine.stop()
        try second.start(at: 400)
        #expect(second.warning?.contains("peers supply block 5") == true)
    }

    @Test(arguments: ["", "=00000000000000000007\n"]) func filesOfEarlierReleasesCount(thirdLine: String) throws {
        let content = "00000000000000000007\n/some/other/chain\n" + thirdLine
        try content.write(toFile: Machine.renamed(machine.recordPaths[1]), atomically: true, encoding: .utf8)
        try restart()
        #expect(machine.warning?.contains("peers supply block 7") == true)
        #expect(try FileManager.default.contentsOfDirectory(atPath: machine.keyDirectory) == ["signed-height-test"])
    }
}
