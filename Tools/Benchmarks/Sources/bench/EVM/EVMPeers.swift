import Foundation
import StarlingBlocks
import StarlingPrimitives

/// Other EVMs, as processes that get the same accounts and inputs in a genesis file.
struct EVMPeers {
    /// go-ethereum's program `evm`.
    let gethPath: String?
    /// A Python that has pyrevm.
    let pythonPath: String?
    private let genesis = FileManager.default.temporaryDirectory.appendingPathComponent("starling-bench-\(UUID()).json")

    init() {
        let environment = ProcessInfo.processInfo.environment
        gethPath = environment["GETH_EVM"].flatMap { $0.isEmpty ? nil : $0 }
        pythonPath = environment["REVM_PYTHON"].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Writes the accounts, for the processes that follow.
    func prepare(_ workload: EVMWorkload) throws {
        var accounts: [String: Any] = [EVMWorkload.sender.description: ["balance": "0x0"]]
        for (address, contract) in workload.accounts {
            let slots = contract.slots.map { ("0x\($0.key.hex)", "0x\($0.value.bigEndian.hex)") }
            accounts[address.description] = [
                "balance": "0x0", "nonce": "0x1", "code": "0x\(Hex.encode(contract.code))",
                "storage": Dictionary(uniqueKeysWithValues: slots),
            ]
        }
        var config: [String: Any] = ["chainId": 1, "terminalTotalDifficulty": 0]
        for block in [
            "homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul",
        ]
            + ["berlin", "london"]
        {
            config["\(block)Block"] = 0
        }
        let blobs = ["target": 6, "max": 9, "baseFeeUpdateFraction": 5_007_716]
        for time in ["shanghai", "cancun", "prague", "osaka"] { config["\(time)Time"] = 0 }
        config["blobSchedule"] = ["cancun": blobs, "prague": blobs, "osaka": blobs]
        let file: [String: Any] = [
            "config": config, "gasLimit": "0x\(String(EVMFigures.gasLimit, radix: 16))", "difficulty": "0x0",
            "alloc": accounts,
        ]
        try JSONSerialization.data(withJSONObject: file).write(to: genesis)
    }

    func removeFiles() { try? FileManager.default.removeItem(at: genesis) }

    /// The CPU time that go-ethereum takes for an input, with that of its start.
    func geth(_ input: [UInt8]) throws -> Double? {
        guard let gethPath else { return nil }
        let arguments = [
            "run", "--prestate", genesis.path, "--sender", EVMWorkload.sender.description, "--receiver",
            EVMWorkload.contract.description, "--input", Hex.encode(input),
        ]
        return try cpuTime(gethPath, arguments).time
    }

    /// The CPU time that revm takes for each of some inputs.
    func revm(_ inputs: [[UInt8]]) throws -> [Double]? {
        guard let pythonPath else { return nil }
        let script = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../revm.py").standardized.path
        let arguments =
            [script, genesis.path, EVMWorkload.sender.description, EVMWorkload.contract.description]
            + inputs.map { Hex.encode($0) }
        return try cpuTime(pythonPath, arguments).output.split(separator: "\n").compactMap { Double($0) }
    }

    private func cpuTime(_ program: String, _ arguments: [String]) throws -> (time: Double, output: String) {
        let before = childrensTime()
        let process = Process()
        process.executableURL = URL(fileURLWithPath: program)
        process.arguments = arguments
        let pipe = Pipe()
        process.standardOutput = pipe
        try process.run()
        let output = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        guard process.terminationStatus == 0, !output.contains("error") else {
            throw BenchFailure.unexpected("\(program) has ended with \(process.terminationStatus): \(output)")
        }
        return (childrensTime() - before, output)
    }

    /// In nanoseconds, of the processes that have ended.
    private func childrensTime() -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_CHILDREN.rawValue), &usage)
        let (user, system) = (usage.ru_utime, usage.ru_stime)
        return Double(user.tv_sec + system.tv_sec) * 1e9 + Double(user.tv_usec + system.tv_usec) * 1e3
    }
}
