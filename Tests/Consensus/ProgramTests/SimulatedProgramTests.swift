import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingExecution
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPlugins
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

/// The programs of Examples, in lockstep with whole nodes in the simulator.
@Suite("Consensus programs in virtual time", .timeLimit(.minutes(2)))
struct SimulatedProgramTests {
    /// Four validators, which run the programs in turn.
    func network(_ programs: [LockstepPlugin], genesis: Genesis = Committee.genesis(), isLine: Bool = false)
        throws -> Simulation
    {
        let simulation = Simulation(seed: 1)
        var contacts: [NodeContact] = []
        for (index, key) in Committee.keys.enumerated() {
            let driver = try #require(programs[index % programs.count].driver(genesis: genesis, key: key))
            var configuration = ChainNodeConfiguration(
                key: DevAccounts.nodeKey(index), clientID: "node\(index)", genesis: genesis, networkID: 1,
                consensus: driver, executor: TransferExecutor(), advertisedIP: .v4(0x0a00_0001 + UInt32(index)),
                udpPort: 30303, tcpPort: 30303)
            configuration.node.discoveryEnabled = false
            configuration.node.staticPeers = contacts.suffix(isLine ? 1 : 4).map { .contact($0) }
            let node = configuration.node
            contacts.append(
                NodeContact(publicKey: node.key.publicKey, ip: node.advertisedIP, udpPort: 30303, tcpPort: 30303))
            try simulation.add(configuration, store: SimulatedDisk())
        }
        return simulation
    }

    private func finals(_ nodes: some Sequence<SimulatedNode>) throws -> [UInt64] {
        try nodes.map { try ChainStore($0.store).newest(.finalized)?.number ?? 0 }
    }

    func faults(_ simulation: Simulation) -> [String] {
        simulation.nodes.flatMap(\.events).compactMap {
            if case .capability(_, let fault as ProgramFault) = $0 { fault.description } else { nil }
        }
    }

    /// - Returns: the last head.
    @discardableResult
    private func runStreamlet(_ files: [String]) throws -> Hash32 {
        let programs = try files.map { try ExampleProgram($0) }
        defer { programs.forEach { $0.end() } }
        let simulation = try network(programs.map { LockstepPlugin(path: $0.path) })
        let nodes = simulation.nodes
        simulation.run(for: .seconds(12))
        #expect(try finals(nodes).allSatisfy { $0 >= 5 })

        for node in nodes.prefix(2) { simulation.setSide(1, of: node) }
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(2))
        let parted = nodes.map(\.chain.status.head.number)
        simulation.run(for: .seconds(5))
        #expect(nodes.map(\.chain.status.head.number) == parted, "neither half is a quorum")

        simulation.heal()
        for node in nodes.suffix(2) { simulation.crash(node) }
        try simulation.restart(nodes[2])
        simulation.run(for: .seconds(40))
        let last = try finals(nodes.prefix(3))
        #expect(last.allSatisfy { $0 >= parted[0] + 5 }, "three of four go on: \(last)")
        #expect(Set(try nodes.prefix(3).map { try ChainStore($0.store).canonicalHash(last.min() ?? 0) }).count == 1)
        #expect(faults(simulation) == [])
        return nodes[0].chain.status.head.hash
    }

    @Test func streamletInPythonRepeatsItsRun() throws {
        #expect(try runStreamlet(["streamlet.py"]) == runStreamlet(["streamlet.py"]))
    }

    @Test(
        .enabled(if: ExampleProgram.hasNode, "node is missing (Debian's package nodejs)"),
        arguments: [["streamlet.js"], ["streamlet.js", "streamlet.py"]])
    func streamletInJavaScript(_ files: [String]) throws { try runStreamlet(files) }

    @Test func theProgramOfTheDocsMakesAChain() throws {
        let page = try String(
            contentsOfFile: ExampleProgram.folder + "/../../docs/specs/consensus-plugin.md", encoding: .utf8)
        let program = try ExampleProgram(code: String(try #require(page.firstMatch(of: /(?s)```python\n(.*?)```/)).1))
        let simulation = try network(
            [LockstepPlugin(path: program.path)], genesis: Committee.genesis(ProgramConsensus<AuthorSealing>.self))
        simulation.run(for: .milliseconds(12_500))
        let heads = simulation.nodes.map(\.chain.status.head)
        #expect(heads[0].number >= 10 && Set(heads.map(\.hash)).count == 1 && faults(simulation) == [])
        program.end()
    }

    @Test func anExceptionIsReportedWithItsText() throws {
        let program = try ExampleProgram(methods: "def on_started(self, record, blocks): {}['lacking']")
        let lockstep = LockstepPlugin(path: program.path)
        let simulation = try network([lockstep])
        simulation.run(for: .seconds(1))
        #expect(faults(simulation).count { $0.hasSuffix("KeyError: 'lacking'\n") } == 4 && !lockstep.isLost)
        program.end()
    }

    @Test func aProgramThatDiesIsLost() throws {
        let program = try ExampleProgram("streamlet.py")
        let lockstep = LockstepPlugin(path: program.path)
        let simulation = try network([lockstep])
        simulation.run(for: .seconds(2))
        #expect(!lockstep.isLost)
        program.end()
        simulation.run(for: .seconds(2))
        #expect(lockstep.isLost && faults(simulation).count == 4)
    }

    @Test func aProgramThatNeverRestsIsGivenUp() throws {
        let program = try ExampleProgram(
            methods: """
                def on_started(self, *_):
                    if self.account == self.validators[0]: self.send("a", quotes=["0x00"])
                def on_failed(self, *_): self.on_started()
                """)
        let simulation = try network([LockstepPlugin(path: program.path)])
        simulation.run(for: .seconds(1))
        #expect(Set(faults(simulation)) == ["it keeps triggering events without becoming idle"])
        program.end()
    }

    /// The shorter branch is committed during a partition, or after the relays have the longer one.
    @Test(arguments: [false, true])
    func aCommittedSideBranchCrossesRelaysThatFollowALongerOne(isPartitioned: Bool) throws {
        let program = try ExampleProgram(
            methods: """
                sealing = "author"
                def on_started(self, *_):
                    self.genesis = self.head
                    if self.account == self.validators[0]: self.timer("12", 15000); self.timer("2", 20000)
                def on_timer(self, name):
                    self.block, self.length = self.genesis, int(name)
                    self.on_done("commit", None)
                def on_built(self, block):
                    self.block = block
                    self.commit(block["hash"])
                def on_done(self, *_):
                    if self.block["number"] < self.length: self.build(self.block["hash"], self.block["timestamp"] + 1, self.length)
                    elif self.length == 2: raise Exception(self.block["hash"])
                """)
        defer { program.end() }
        let simulation = try network(
            [LockstepPlugin(path: program.path)], genesis: Committee.genesis(ProgramConsensus<AuthorSealing>.self),
            isLine: true)
        if isPartitioned { simulation.crash(simulation.nodes[1]) }
        simulation.run(for: .seconds(25))
        if isPartitioned { try simulation.restart(simulation.nodes[1]) }
        simulation.run(for: .seconds(30))
        // The exception only reports the hash.
        let tip = try #require(faults(simulation).first.flatMap { Hash32(hex: String($0.dropLast().suffix(66))) })
        #expect(
            try simulation.nodes.allSatisfy {
                try ChainStore($0.store).contains(tip) && $0.chain.status.head.number == 12
            })
    }

    @Test func aFetchEndsWithTheBlockOrAFailure() throws {
        let program = try ExampleProgram(
            methods: """
                def on_started(self, *_): self.fetch(self.head["hash"])
                def on_done(self, *_): self.fetch("0x" + "ab" * 32)
                def on_failed(self, request, block, error): raise Exception(error)
                """)
        defer { program.end() }
        let simulation = try network([LockstepPlugin(path: program.path)])
        simulation.run(for: .seconds(29))
        #expect(faults(simulation) == [])
        simulation.run(for: .seconds(5))
        #expect(faults(simulation).count { $0.contains("no peer has sent the block") } == 4)
        #expect(!simulation.nodes.flatMap(\.events).contains { if case .offence = $0 { true } else { false } })
    }

    @Test func aCancelledFetchFailsAtOnce() throws {
        let program = try ExampleProgram(
            methods: """
                def on_started(self, *_):
                    for author in self.validators: self.fetch("0x" + "ab" * 32, author)
                    self.cancel_fetch("0x" + "ab" * 32)
                def on_failed(self, request, block, error): raise Exception(error)
                """)
        defer { program.end() }
        let simulation = try network([LockstepPlugin(path: program.path)])
        simulation.run(for: .seconds(1))
        #expect(faults(simulation).count { $0.contains("cancelled") } == 4)
    }

    @Test(arguments: [3, 5] as [UInt64])
    func aPluginsFaultBoundMustBeThatOfTheGenesis(divisor: UInt64) throws {
        let program = try ExampleProgram(
            methods: """
                fault_divisor = 5
                def on_started(self, *_): self.timer("end", 1)
                def on_timer(self, name): raise Exception(f"f {self.faulty}, quorum {self.quorum}")
                """)
        defer { program.end() }
        let plugin = LockstepPlugin(path: program.path)
        #expect(plugin.faultBound(as: ProgramConsensus<QuorumSealing>.self) == FaultBound(divisor: 5))
        var genesis = Committee.genesis()
        FaultBound(divisor: divisor).write(to: &genesis, title: QuorumSealing.title)
        let simulation = try network([plugin], genesis: genesis)
        simulation.run(for: .seconds(1))
        let expected = divisor == 5 ? "f 0, quorum 4" : "set config.program.faultDivisor to 5"
        #expect(faults(simulation).count { $0.contains(expected) } == 4)
    }
}
