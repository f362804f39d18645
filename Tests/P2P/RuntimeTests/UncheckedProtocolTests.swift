import StarlingAdmission
import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import Testing

@Suite("Protocols that can't check keys on a permissioned node", .timeLimit(.minutes(1)))
struct UncheckedProtocolTests {
    private struct TokenPolicy: AdmissionPolicy {
        var isRestricted: Bool

        func decide(_ request: AdmissionRequest) -> AdmissionDecision { .requireCredential("it has no token") }
        func allows(_ address: IPAddress) -> Bool { !isRestricted || address.isLoopback }
    }

    private struct IdleProtocol: SocketProtocol {
        var deadline: Instant?
        var namedMetrics: [NamedMetric] = []

        func handle(_ input: SocketInput, _ context: inout SocketContext<Never>) {}
        func handle(command: Int, _ context: inout SocketContext<Never>) {}
    }

    private static func allowlist(_ range: String? = nil) -> AdmissionRules {
        var rules = AdmissionRules()
        rules.allowlist = Allowlist([])
        rules.networks = range.flatMap { AddressRange($0) }.map { [$0] }
        return rules
    }

    private static func service(_ policy: any AdmissionPolicy) throws -> NodeService {
        try TestNode.service(0) {
            $0.node.peerSources.localNetwork = true
            $0.node.admission = AdmissionOptions(policy: policy)
        }
    }

    @Test func aNodeDoesNotStartWithoutAddressRanges() async throws {
        for policy in [Self.allowlist(), TokenPolicy(isRestricted: false)] as [any AdmissionPolicy] {
            let node = try Self.service(policy)
            let error = await #expect(throws: NodeServiceError.self) { try await node.start() }
            #expect(error?.description.contains("can't check admission") == true)
            await node.stop()
        }
    }

    @Test func aSocketProtocolNeedsAddressRanges() async throws {
        let node = try TestNode.service(0) { $0.node.admission = AdmissionOptions(policy: Self.allowlist()) }
        try await node.register(SocketHostConfiguration(IdleProtocol(), files: MemoryFiles()))
        let error = await #expect(throws: NodeServiceError.self) { try await node.start() }
        #expect(error?.description.contains("BitTorrent can't check admission") == true)
        await node.stop()
    }

    @Test func aNewPolicyIsCheckedAgainstASocketProtocol() async throws {
        let node = try TestNode.service(0) { $0.node.admission = AdmissionOptions(policy: AdmissionRules()) }
        try await node.register(SocketHostConfiguration(IdleProtocol(), files: MemoryFiles()))
        try await node.start()
        await #expect(throws: NodeServiceError.self) { try await node.setAdmissionPolicy(Self.allowlist()) }
        try await node.setAdmissionPolicy(Self.allowlist("10.0.0.0/8"))
        await node.stop()
    }

    @Test func aNewPolicyNeedsAddressRangesToo() async throws {
        let node = try Self.service(AdmissionRules())
        try await node.start()
        await #expect(throws: NodeServiceError.self) { try await node.setAdmissionPolicy(Self.allowlist()) }
        try await node.setAdmissionPolicy(Self.allowlist("0.0.0.0/0"))
        try await node.setAdmissionPolicy(TokenPolicy(isRestricted: true))
        await node.stop()
    }
}
