import Chain
import DevP2P
import EthCrypto
import EthWire
import Logging
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import StarlingRuntime

@Suite("The home loop's inbox")
struct HomeInboxTests {
    private final class Log: Sendable {
        let numbers = Mutex<[Int]>([])
    }

    /// An embedded loop must stay on the thread that created it.
    private struct Fixture {
        let loop = EmbeddedEventLoop()
        let inbox: HomeInbox
        let log = Log()

        init() { inbox = HomeInbox(on: loop) }

        func post(_ number: Int, isDeferrable: Bool) {
            inbox.post(isDeferrable: isDeferrable) { [log] in log.numbers.withLock { $0.append(number) } }
        }

        func done(after time: TimeAmount) -> [Int] {
            loop.advanceTime(by: time)
            return log.numbers.withLock { $0 }
        }
    }

    @Test func deferredWorkRunsAheadOfUrgentWork() {
        let fixture = Fixture()
        fixture.post(1, isDeferrable: true)
        #expect(fixture.done(after: .milliseconds(1)) == [])
        fixture.post(2, isDeferrable: false)
        #expect(fixture.done(after: .zero) == [1, 2])
        #expect(fixture.done(after: .seconds(1)) == [1, 2])
    }

    @Test func deferredWorkRunsWithinTheMaximumDelay() {
        let fixture = Fixture()
        for number in 1...3 {
            fixture.post(number, isDeferrable: true)
            #expect(fixture.done(after: HomeInbox.maxDelay) == Array(1...number))
        }
    }

    @Test func aFullBatchRunsImmediately() {
        let fixture = Fixture()
        for number in 0...HomeInbox.maxDeferred { fixture.post(number, isDeferrable: true) }
        #expect(fixture.done(after: .zero) == Array(0...HomeInbox.maxDeferred))
        fixture.loop.advanceTime(by: .seconds(1))
    }

    @Test func onlySmallAnnouncementsAreDeferred() {
        let hello = LocalHello(clientID: "test", capabilities: [EthVersion.newest.descriptor])
        let setup = ConnectionSetup(
            identity: DevAccounts.key(0), hello: hello, clock: NodeClock(), logger: Logger(label: "test"))
        func event(_ id: EthMessageID) -> ConnectionEvent { .message(capability: 0, id: id.rawValue, payload: []) }
        #expect(
            EthMessageID.allCases.filter { setup.isDeferrable([event($0)], weight: 100) } == [
                .newPooledTransactionHashes
            ])
        #expect(!setup.isDeferrable([event(.newPooledTransactionHashes)], weight: 100_000))
        #expect(!setup.isDeferrable([event(.newPooledTransactionHashes), .closed(.network)], weight: 100))
    }
}
