import Dispatch
import Foundation
import StarlingBlocks
import StarlingEthCrypto
package import StarlingFaults
import StarlingFiles
package import StarlingPeerBook
import StarlingPrimitives
package import StarlingRuntime

/// The node's side of a cluster's fault injection.
///
/// The supervisor writes the node's faults to `faults.json` and sends a signal. So the faults apply from the node's
/// first packet on, and a paused node can't block the supervisor. The node records the penalties that it gives other
/// nodes of the cluster in `blame.json`, where they survive SIGKILL.
///
/// It is `@unchecked Sendable`: all variables are only used on `queue`.
package final class FaultReceiver: @unchecked Sendable {
    /// The name of the `starling node` option that enables fault injection. Its value is `INDEX/COUNT`: the node's
    /// index and the cluster's size.
    package static let option = "cluster-member"
    /// Processes ignore this signal by default, so it may arrive before the node has a handler.
    package static let signal = SIGURG
    private static let maxCases = 1000

    package let board: FaultBoard
    /// Whether the cluster had no other node when this one started.
    package var isAlone: Bool { indices.count == 1 }
    /// Whether the cluster deletes the node's data when it ends.
    package var isTemporary: Bool { ClusterEnvironment.hasTemporaryMark(datadir + "/..") }
    private let datadir: String
    private let index: Int
    private let indices: [NodeID: Int]
    private let queue = DispatchQueue(label: "starling.faults")
    private let source: any DispatchSourceSignal
    /// The bytes that may be written before the simulated disk is full; nil without that fault.
    private var room: Int?
    private var limitRoom: (@Sendable (Int?) -> Void)?
    private var penalties = PenaltyCheck()
    private var cases: [PenaltyCheck.Case]

    /// Returns nil unless `place` has the form `INDEX/COUNT`.
    ///
    /// - Parameter address: the node's `--addr`.
    package init?(place: String, datadir: String, address: String? = nil) {
        let numbers = place.split(separator: "/").compactMap { Int($0) }
        guard numbers.count == 2, (1...ClusterEnvironment.maxNodes).contains(numbers[1]) else { return nil }
        (self.datadir, index, cases) = (datadir, numbers[0], Self.cases(in: datadir))
        let bound = address.flatMap { IPAddress($0) }.flatMap { $0.isLoopback ? nil : $0 }
        board = FaultBoard(ownAddress: ClusterEnvironment.hasPublicAddresses ? DevAccounts.nodeIP(numbers[0]) : bound)
        indices = Dictionary(
            uniqueKeysWithValues: (0..<numbers[1]).map { (DevAccounts.nodeKey($0).publicKey.nodeID, $0) })
        source = DispatchSource.makeSignalSource(signal: Self.signal, queue: queue)
        read()
        source.setRegistrationHandler { [weak self] in self?.read() }
        source.setEventHandler { [weak self] in self?.read() }
        source.resume()
    }

    /// - Parameter limitRoom: simulates a full disk after the given number of bytes, or ends that simulation with nil.
    package func attach(disk limitRoom: @escaping @Sendable (Int?) -> Void) {
        queue.sync {
            self.limitRoom = limitRoom
            limitRoom(room)
        }
    }

    /// Records a peer event if it penalizes another node of the cluster.
    package func witness(_ event: PeerEvent, _ table: ReputationTable) {
        guard let other = event.node.flatMap({ indices[$0] }) else { return }
        queue.sync {
            guard let found = penalties.note(event, by: index, of: other, table, at: Date().timeIntervalSince1970),
                cases.count < Self.maxCases
            else { return }
            cases.append(found)
            try? AtomicFile.write(JSONEncoder().encode(cases), to: Self.penaltiesPath(in: datadir))
        }
    }

    private func read() {
        let processFaults = Self.decoded(Self.faultsPath(in: datadir)) ?? ProcessFaults()
        board.set(processFaults)
        guard processFaults.node.room != room else { return }
        room = processFaults.node.room
        limitRoom?(room)
    }

    // MARK: The supervisor's side

    /// Writes a node's faults, or deletes the file if there are none.
    package static func leave(_ processFaults: ProcessFaults, in datadir: String) throws {
        if processFaults == ProcessFaults() {
            unlink(faultsPath(in: datadir))
        } else {
            try AtomicFile.write(JSONEncoder().encode(processFaults), to: faultsPath(in: datadir))
        }
    }

    /// The penalties that a node has recorded, with times since the Unix epoch.
    package static func cases(in datadir: String) -> [PenaltyCheck.Case] { decoded(penaltiesPath(in: datadir)) ?? [] }

    package static func penaltiesPath(in datadir: String) -> String { datadir + "/blame.json" }

    private static func faultsPath(in datadir: String) -> String { datadir + "/faults.json" }

    private static func decoded<Value: Decodable>(_ path: String) -> Value? {
        FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(Value.self, from: $0) }
    }
}
