import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingLab
import StarlingNodeCore
import StarlingSimulator
import StarlingStorage
import Synchronization

/// The Engine API of a simulated node, from one start to the next crash. It runs the real server's procedures, without
/// JSON and HTTP.
struct SimulatedEngine {
    typealias Call = BeaconChain<HandedBlock>.Call
    typealias Response = BeaconResponse<HandedBlock>

    private final class Mailbox: Sendable {
        /// Nil while the node works on a request.
        let step: Mutex<EngineStep?> = Mutex(nil)
    }

    private let mailbox: Mailbox = .init()
    private var memory: PayloadMemory = .init()
    private(set) var call: Call?

    mutating func begin(_ call: Call, at node: SimulatedNode) {
        self.call = call
        let procedures = EngineProcedures(executor: node.chain.configuration.executor)
        switch call.request {
        case .newPayload(let handed): mailbox.step.withLock { $0 = procedures.newPayload(handed) }
        case .forkchoiceUpdated(let state, _, _): mailbox.step.withLock { $0 = procedures.forkchoiceUpdated(state) }
        case .readHead, .getPayload: break
        }
    }

    /// Continues the call, and returns its response once it has one.
    mutating func poll(_ node: SimulatedNode, in simulation: Simulation) -> Response? {
        let response: Response?
        do {
            switch call?.request {
            case nil: response = nil
            case .readHead: response = try Self.head(of: node)
            case .getPayload(_, let parent, let attributes):
                response = try Self.build(BlockDraft(attributes, on: parent), at: node)
            case .newPayload, .forkchoiceUpdated: response = try performSteps(at: node, in: simulation)
            }
        } catch {
            call = nil
            return .failed("\(error)")
        }
        if response != nil { call = nil }
        return response
    }

    private mutating func performSteps(at node: SimulatedNode, in simulation: Simulation) throws(StorageError)
        -> Response?
    {
        guard var step = mailbox.step.withLock({ $0.take() }) else { return nil }
        while true {
            switch step {
            case .useMemory(let next): step = next(&memory)
            case .read(let next): step = try next(ChainStore(node.store))
            case .readInvalidChains(let next): step = next(node.chain.invalidChains, &memory)
            case .request(let request, let next):
                let receiver = ReplyTo<ChainResponse?> { [mailbox] response in
                    mailbox.step.withLock { $0 = next(response) }
                }
                simulation.handle(.chain(.request(request, receiver)), at: node)
                return nil
            case .follow(let hash, let payloads):
                simulation.handle(.chain(.follow(hash, payloads, ReplyTo { _ in })), at: node)
                return .syncing
            case .respond(let status, let head):
                switch status.status {
                case .valid: return .valid(payloadID: head.map { "\($0.number)" })
                case .invalid: return .rejected(status.error ?? "")
                case .syncing, .accepted: return .syncing
                }
            case .invalidForkchoice(let why): return .rejected(why)
            case .internalError(let why): return .failed(why)
            }
        }
    }

    private static func head(of node: SimulatedNode) throws(StorageError) -> Response {
        let store = ChainStore(node.store)
        guard let head = try store.head(), let hash = try store.canonicalHash(0) else {
            return .failed("no chain is stored")
        }
        let genesis = BlockID(number: 0, hash: hash)
        let (safe, finalized) = try (store.newest(.safe), store.newest(.finalized))
        let ids = [safe, finalized].map { $0.map { BlockID(number: $0.number, hash: $0.hash) } ?? genesis }
        return .head(
            BlockID(number: head.number, hash: head.hash), timestamp: head.timestamp,
            Checkpoints(safe: ids[0], finalized: ids[1]))
    }

    private static func build(_ draft: BlockDraft, at node: SimulatedNode) throws(BuildError) -> Response {
        let payload = try BuiltPayload(
            draft, of: node.chain.candidates, ChainStore(node.store), node.chain.configuration)
        let block = payload.built.block
        guard payload.sidecars.flatMap(\.blobs).count == block.transactions.flatMap(\.blobHashes).count else {
            return .rejected("the payload lacks blobs")
        }
        let handed = HandedBlock(block, accessList: payload.built.execution.outcome.accessList)
        return .built(block.hash, handed, bytes: block.approximateBytes)
    }
}
