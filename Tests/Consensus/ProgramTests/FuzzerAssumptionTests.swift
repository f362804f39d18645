import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingPlugins
import StarlingSimulator
import Testing

// The guarantees of the fuzzer's network model (docs/specs/fuzzer.md), on whole nodes that are connected in a line.
extension SimulatedProgramTests {
    /// Runs a plugin, and returns each node's `self.result`. The first node calls `act` 15 s after each start.
    private func results(_ methods: String, _ faults: (Simulation) throws -> Void = { _ in }) throws -> [String] {
        let program = try ExampleProgram(
            methods: """
                def on_started(self, record, blocks):
                    self.result, self.record, self.blocks = [], record, blocks
                    self.timer("end", 60000)
                    if self.account == "\(Committee.keys[0].publicKey.address)": self.timer("act", 15000)
                def on_timer(self, name):
                    if name == "end": raise Exception(self.result)
                    self.act()
                \(methods)
                """)
        defer { program.end() }
        let simulation = try network([LockstepPlugin(path: program.path)], isLine: true)
        try faults(simulation)
        simulation.run(for: .seconds(61))
        return self.faults(simulation).map { String($0.split(separator: "Exception: ").last?.dropLast() ?? "") }
    }

    @Test func aBurstOfMessagesReachesEachValidatorOnce() throws {
        let found = try results(
            """
            def act(self):
                for round in range(12): self.send("vote", round=round)
                self.send("vote", round=99, to="\(Committee.keys[3].publicKey.address)")
            def on_message(self, message): self.result = sorted(self.result + [message["round"]])
            """)
        #expect(found == Array(repeating: "\(Array(0..<12))", count: 3) + ["\(Array(0..<12) + [99])"])
    }

    @Test func aProposalCanBeJudgedEverywhere() throws {
        let found = try results(
            """
            def act(self): self.build(self.head["hash"], self.now // 1000)
            def on_built(self, block): self.send("proposal", block["hash"], body=True)
            def on_message(self, message): self.judge(message["block"]["hash"])
            def on_judged(self, block): self.result.append(block["number"])
            """)
        #expect(found == Array(repeating: "[1]", count: 4))
    }

    /// The relays have seen the first copy.
    @Test func aMessageThatARestartedSenderRepeatsReachesAValidatorThatMissedIt() throws {
        let found = try results(
            """
            def act(self): self.send("vote")
            def on_message(self, message): self.result = message["kind"]
            """
        ) { simulation in
            simulation.crash(simulation.nodes[3])
            simulation.run(for: .seconds(30))
            simulation.crash(simulation.nodes[0])
            for index in [0, 3] { try simulation.restart(simulation.nodes[index]) }
        }
        #expect(found == Array(repeating: "vote", count: 4))
    }

    @Test func aSavedRecordAndItsBlockSurviveAPowerCut() throws {
        let found = try results(
            """
            def act(self):
                if self.record: self.judge(self.blocks[0]["hash"])
                else: self.build(self.head["hash"], self.now // 1000)
            def on_built(self, block): self.save("locked", [block["hash"]])
            def on_judged(self, block): self.result = self.record
            """
        ) { simulation in
            simulation.run(for: .seconds(20))
            simulation.cutPower(of: simulation.nodes[0])
            try simulation.restart(simulation.nodes[0])
        }
        #expect(found.first == "locked")
    }
}
