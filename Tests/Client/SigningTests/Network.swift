import Foundation
import StarlingEthRuntime
import StarlingFiles

@testable import StarlingEthNode

/// Validators and a follower. With instant finality, any quorum that may sign finalizes a block on its head. Otherwise, as in
/// Clique, any signer that hasn't signed recently extends its head, and the longest chain wins.
final class Network {
    /// An operator's action on the chosen validators. Most operations leave them stopped, so that several can be combined
    /// before a start.
    enum Operation: CaseIterable {
        /// Starts them, kills them after they have signed a block that isn't final yet, and starts them again.
        case kill
        /// Starts them, backs up every node, and lets the chain continue.
        case backUp
        /// Starts them, and beside each a second node with the same key file, on a new backup.
        case startSecondNode
        /// Runs them for a moment with a key that isn't a validator's, after they have signed a block that isn't final yet.
        case useWrongKey
        /// Runs them as followers, among the other nodes.
        case runWithoutKey
        /// Starts them, and for each a replica with the same node ID and empty volumes, which the other nodes refuse.
        case deployTwice
        /// Imports the blocks of the follower's backup into a new data directory.
        case importChain
        /// Renames or encrypts the key, and leaves the record under the name of the former key file.
        case renameKey
        case restoreOwnBackup, restorePeersBackup, restoreFollowersBackup, rewind, wipe, useNewDirectory
        case moveKeyWithRecord, moveKeyWithoutRecord, makeKeyReadOnly
    }

    struct Shape: Sendable, CustomStringConvertible {
        let validators: Int
        /// The number of validators that the operations apply to.
        let chosen: Int
        var hasHeightDirectory: Bool = false
        /// Whether the validators start after every operation, and the operator ends every halt.
        var restartsAlways: Bool = false
        var isFinalAtOnce: Bool = true
        /// Whether the follower joins only after the first operation.
        var startsAlone: Bool = false

        var description: String {
            "\(chosen) of \(validators)" + (hasHeightDirectory ? ", height directory" : "")
                + (restartsAlways ? ", restarts" : "") + (isFinalAtOnce ? "" : ", Clique")
                + (startsAlone ? ", alone" : "")
        }
    }

    /// A stopped validator's files.
    struct Disk: Hashable {
        let database: Database
        let isMarked: Bool
        let records: [SignedHeight?]
        let isRenamed: Bool
        let isReadOnly: Bool
        let sharesKeyDirectory: Bool
    }

    /// An operation that starts the validators, and their disks before it. Time passes only in these.
    struct Run: Hashable {
        let operation: Operation?
        let disks: [Disk]
    }

    let validators: [Machine]
    private let shape: Shape
    private let scratch: Scratch = .init()
    private var secondNodes: [Machine] = []
    private var replicas: [Machine] = []
    private var hasFollower: Bool
    private var follower: [Database.Block] = []
    private var backups: [Database] = []
    private var readOnly: Set<String> = []
    private var runs: [Run] = []
    private var time: UInt64 = 1_000
    private var blockCount: Int = 0
    /// The block of each height; without instant finality, of each height and signer.
    private var finalized: [[Int]: Int] = [:]
    /// The highest block that each key has signed.
    private var signed: [Int: UInt64] = [:]
    private(set) var hasForked: Bool = false
    /// Whether the first fork came right after a start in a situation that recovery.md lists as undetectable.
    private(set) var wasUndetectable: Bool = false
    /// Whether a validator has signed a block that one of its writable records lacks. So only the operations, and no
    /// missed write, can make a record outdated.
    private(set) var hasMissedWrite: Bool = false
    private(set) var hasNeededOperator: Bool = false
    private(set) var hasHalted: Bool = false

    init(_ shape: Shape) throws {
        self.shape = shape
        hasFollower = !shape.startsAlone
        validators = (0..<shape.validators).map { [scratch] key in
            let machine = Machine(key: key, dataDirectory: scratch.newDirectory(), keyDirectory: scratch.newDirectory())
            if shape.hasHeightDirectory { machine.heightDirectory = scratch.newDirectory() }
            machine.isFinalAtOnce = shape.isFinalAtOnce
            return machine
        }
        for machine in validators { try machine.start(at: time) }
        try runConnected(steps: 2)
        try backUp()
        hasFollower = true
    }

    private var chosen: [Machine] { Array(validators.prefix(shape.chosen)) }

    /// Networks with equal states behave the same from here on.
    var state: [Run] {
        get throws { runs + [Run(operation: nil, disks: try chosen.filter { $0.gate == nil }.map(disk))] }
    }

    // MARK: Operations

    func perform(_ operation: Operation) throws {
        if [.kill, .backUp, .startSecondNode, .deployTwice].contains(operation) {
            runs.append(Run(operation: operation, disks: try chosen.map(disk)))
            try startChosen()
        }
        if operation == .backUp { try backUp() }
        for machine in chosen { try perform(operation, on: machine) }
        if operation == .kill { try startChosen() }
        if operation == .startSecondNode || operation == .deployTwice { try runDivided() }
        if operation == .runWithoutKey {
            runs.append(Run(operation: operation, disks: try chosen.map(disk)))
            try runConnected(steps: 2)
        }
        guard shape.restartsAlways else { return }
        runs.append(Run(operation: nil, disks: try chosen.map(disk)))
        try recover()
    }

    private func perform(_ operation: Operation, on machine: Machine) throws {
        if operation == .kill || operation == .useWrongKey, machine.gate?.isOpen == true { try sign(machine) }
        if ![.backUp, .startSecondNode, .deployTwice].contains(operation) { machine.stop() }
        switch operation {
        case .kill, .backUp, .runWithoutKey: break
        case .deployTwice:
            let replica = Machine(
                key: machine.key, dataDirectory: scratch.newDirectory(), keyDirectory: scratch.newDirectory())
            replica.isFinalAtOnce = shape.isFinalAtOnce
            replica.isRefused = true
            try replica.start(at: time)
            replicas.append(replica)
        case .importChain:
            try replaceDirectory(of: machine, with: nil)
            machine.blocks = backups[shape.validators].blocks
        case .renameKey: rename(machine.recordPaths[1], Machine.renamed(machine.recordPaths[1]))
        case .startSecondNode:
            let second = Machine(
                key: machine.key, dataDirectory: scratch.newDirectory(), keyDirectory: machine.keyDirectory)
            second.heightDirectory = machine.heightDirectory
            second.isFinalAtOnce = shape.isFinalAtOnce
            try second.install(machine.database)
            try second.start(at: time)
            secondNodes.append(second)
        case .useWrongKey:
            try start(machine, otherKey: 4 + machine.key)
            try machine.observe(peers: [machine.blocks.count], at: time)
            machine.stop()
        case .restoreOwnBackup: try replaceDirectory(of: machine, with: backups[machine.key])
        // A chain's only validator has no other peer than the follower, whose backup is the last.
        case .restorePeersBackup:
            try replaceDirectory(of: machine, with: backups[(machine.key + 1) % max(2, shape.validators)])
        case .restoreFollowersBackup: try replaceDirectory(of: machine, with: backups[shape.validators])
        case .rewind:
            guard !machine.blocks.isEmpty else { break }
            machine.blocks = machine.blocks.dropLast(2)
            machine.markRolledBack()
        case .wipe: try machine.install(nil)
        case .useNewDirectory: try replaceDirectory(of: machine, with: nil)
        case .moveKeyWithRecord, .moveKeyWithoutRecord:
            let former = machine.existingPaths
            machine.keyDirectory = scratch.newDirectory()
            machine.heightDirectory = machine.heightDirectory.map { _ in scratch.newDirectory() }
            for (old, new) in zip(former, machine.recordPaths).dropFirst() where operation == .moveKeyWithRecord {
                if access(old, F_OK) == 0 { try AtomicFile.write(try InputFile.bytes(old, .key), to: new) }
            }
        case .makeKeyReadOnly:
            chmod(machine.existingPaths[1], 0o444)
            chmod(machine.keyDirectory, 0o555)
            readOnly.insert(machine.keyDirectory)
        }
    }

    private func replaceDirectory(of machine: Machine, with database: Database?) throws {
        machine.dataDirectory = scratch.newDirectory()
        try machine.install(database)
    }

    private func backUp() throws {
        backups = try validators.map { try $0.database } + [Database(blocks: follower)]
        try runConnected(steps: 1)
    }

    private func disk(_ machine: Machine) throws -> Disk {
        Disk(
            database: try machine.database, isMarked: access(machine.marker, F_OK) == 0,
            records: try machine.existingPaths.map { access($0, F_OK) == 0 ? try SignedHeightFile.read($0) : nil },
            isRenamed: machine.existingPaths != machine.recordPaths,
            isReadOnly: readOnly.contains(machine.keyDirectory),
            sharesKeyDirectory: secondNodes.contains { $0.keyDirectory == machine.keyDirectory })
    }

    /// The cases of recovery.md: an empty database without a record, or an outdated record that looks current.
    private func isUndetectable(_ machine: Machine) throws -> Bool {
        let disk = try disk(machine)
        let last = signed[machine.key] ?? 0
        guard let highest = disk.records.compactMap({ $0?.height }).max() else {
            return disk.database.blocks.isEmpty && !disk.isMarked
        }
        let writable = disk.records.enumerated().compactMap { $0 == 1 && disk.isReadOnly ? nil : $1 }
        return highest < last && writable.contains(SignedHeight(height: highest))
    }

    /// If the node refuses to start because its key is read-only, the operator does what the message says.
    private func start(_ machine: Machine, otherKey: Int? = nil) throws {
        do {
            try machine.start(at: time, otherKey: otherKey)
        } catch let error as SignedHeightError
            where machine.heightDirectory == nil && error.description.contains("set --miner.height-dir")
        {
            machine.heightDirectory = scratch.newDirectory()
            try machine.start(at: time, otherKey: otherKey)
        }
    }

    private func startChosen() throws {
        let stopped = chosen.filter { $0.gate == nil }
        guard !stopped.isEmpty else { return }
        let isExcused = try !hasForked && stopped.contains(where: isUndetectable)
        for machine in stopped { try start(machine) }
        try runDivided()
        if isExcused, hasForked { wasUndetectable = true }
    }

    /// Starts the validators, and does what `/health` says if the chain doesn't continue by itself.
    func recover() throws {
        try startChosen()
        guard try !advances() else { return }
        hasNeededOperator = true
        for machine in secondNodes { machine.stop() }
        secondNodes = []
        // The override gives up the blocks that no node has.
        let kept = Set((validators.flatMap(\.blocks) + follower).map(\.id))
        if shape.startsAlone { finalized = finalized.filter { kept.contains($0.value) } }
        for machine in validators where machine.warning?.contains("resume") == true {
            _ = try machine.resume(peers: validators.map(\.blocks.count) + [follower.count], at: time)
        }
        if try !advances() { hasHalted = true }
    }

    func checkRecords() throws {
        for machine in validators where machine.gate?.isOpen == true {
            try sign(machine)
            for (index, path) in machine.recordPaths.enumerated()
            where index != 1 || !readOnly.contains(machine.keyDirectory) {
                if try SignedHeightFile.read(path).height <= machine.head.number { hasMissedWrite = true }
            }
        }
    }

    // MARK: The chain

    private func advances() throws -> Bool {
        let height = follower.count
        try runConnected(steps: 2)
        return follower.count > height
    }

    /// The worst time for a partition: right after a start, and for longer than the start-up wait.
    private func runDivided() throws {
        for _ in 0..<2 {
            time += 4
            try step(chosen, hasFollower: false)
            try step(secondNodes, hasFollower: false)
            try step(replicas, hasFollower: false)
            try step(Array(validators.dropFirst(shape.chosen)), hasFollower: true)
        }
        try runConnected(steps: 2)
    }

    private func runConnected(steps: Int) throws {
        for _ in 0..<steps {
            time += 4
            try step(validators + secondNodes, hasFollower: hasFollower)
        }
    }

    /// Lets connected nodes sync, and then decide one block.
    private func step(_ machines: [Machine], hasFollower: Bool) throws {
        try sync(machines, hasFollower: hasFollower)
        let open = machines.filter { $0.gate?.isOpen == true }
        for voters in shape.isFinalAtOnce ? try quorums(among: open) : try nextSigner(among: open) {
            blockCount += 1
            let block = Database.Block(id: blockCount, timestamp: time, signers: Set(voters.map(\.key)))
            let slot = [voters[0].blocks.count] + (shape.isFinalAtOnce ? [] : [voters[0].key])
            if finalized.updateValue(block.id, forKey: slot) != nil { hasForked = true }
            for machine in voters { try machine.importBlock(block, at: time) }
        }
        try sync(machines, hasFollower: hasFollower)
    }

    private func quorums(among open: [Machine]) throws -> [[Machine]] {
        for machine in open { try sign(machine) }
        return Dictionary(grouping: open, by: \.blocks.last?.id).values.filter {
            3 * Set($0.map(\.key)).count >= 2 * shape.validators
        }
    }

    private func nextSigner(among open: [Machine]) throws -> [[Machine]] {
        let allowed = open.filter { machine in
            !machine.blocks.suffix(shape.validators / 2).contains { $0.signers.contains(machine.key) }
        }
        for machine in allowed { try sign(machine) }
        return allowed.prefix(1).map { [$0] }
    }

    private func sign(_ machine: Machine) throws {
        try machine.sign(at: time)
        signed[machine.key] = max(signed[machine.key] ?? 0, machine.head.number + 1)
    }

    private func sync(_ machines: [Machine], hasFollower: Bool) throws {
        let chains = machines.map(\.blocks) + (hasFollower ? [follower] : [])
        /// Without instant finality, it first drops the blocks that the longest chain lacks.
        func missing(from own: inout [Database.Block]) -> ArraySlice<Database.Block> {
            let longer = chains.filter { [own] in $0.count > own.count && (!shape.isFinalAtOnce || $0.starts(with: own))
            }
            guard let best = longer.max(by: { $0.count < $1.count }) else { return [] }
            while !best.starts(with: own) { own.removeLast() }
            return best.dropFirst(own.count)
        }
        for (index, machine) in machines.enumerated() {
            let peers = chains.indices.filter { $0 != index }.map { chains[$0].count }
            for block in missing(from: &machine.blocks) {
                try machine.observe(peers: peers, at: time)
                try machine.importBlock(block, at: time)
            }
            try machine.observe(peers: peers, at: time)
        }
        guard hasFollower else { return }
        let blocks = missing(from: &follower)
        follower += blocks
    }
}
