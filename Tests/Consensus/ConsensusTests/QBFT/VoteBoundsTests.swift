import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingQBFT

@Suite("QBFT: message limits per validator")
struct VoteBoundsTests {
    private let keys: [PrivateKey]
    private let validators: ValidatorSet
    private let now = Instant(unixSeconds: 1_000)

    init() throws {
        keys = try (0..<4).map { try QBFTFixture.key($0) }
        validators = ValidatorSet(keys.map(\.publicKey.address).sorted())
    }

    private func vote(_ round: UInt64, height: UInt64 = 1, by key: Int = 0, for digest: UInt64 = 0) -> QBFTMessage {
        let digest = UInt256(digest).bigEndian
        return QBFTMessage(Signed(Prepare(height: height, round: round, digest: digest), by: keys[key]))
    }

    private func admit(
        _ bounds: inout VoteBounds, _ message: QBFTMessage, by key: Int = 0, isOwn: Bool = false,
        after: Duration = .zero
    ) -> Bool {
        bounds.admit(
            message, by: keys[key].publicKey.address, isOwn: isOwn, maxFaulty: validators.maxFaulty, now: now + after)
    }

    private func begun(_ height: UInt64 = 1) -> VoteBounds {
        var bounds = VoteBounds()
        bounds.begin(height, validators)
        return bounds
    }

    @Test("votes for new rounds are admitted in a burst, and then one per second")
    func rounds() {
        var bounds = begun()
        let atOnce = (1...1_000).count { admit(&bounds, vote($0)) }
        #expect(atOnce == 8 && bounds.refusedCount == 992)
        let later = (1...100).count { admit(&bounds, vote(1_000_000 + UInt64($0)), after: .milliseconds($0 * 50)) }
        #expect((4...5).contains(later))
        // Neither a new height nor the votes of others change that.
        bounds.begin(2, validators)
        #expect(!admit(&bounds, vote(7, height: 2), after: .seconds(5)))
        #expect(admit(&bounds, vote(0, height: 2), after: .seconds(5)))
        #expect(admit(&bounds, vote(7, height: 2, by: 1), by: 1, after: .seconds(5)))
    }

    @Test("only two votes per round are admitted, which prove equivocation")
    func digests() {
        for round in [0, 3] as [UInt64] {
            var bounds = begun()
            let taken = (0..<50).count { admit(&bounds, vote(round, for: $0)) }
            #expect(taken == VoteBounds.maxVotes)
            // Duplicates are free.
            #expect(admit(&bounds, vote(round, for: 1)))
        }
    }

    @Test("a returning validator accepts votes for a high round")
    func longStall() {
        var bounds = begun()
        for key in 0..<4 { #expect(admit(&bounds, vote(5_000, by: key), by: key)) }
        // The rounds advance once a minute.
        for round in 1...100 { #expect(admit(&bounds, vote(5_000 + UInt64(round)), after: .seconds(60 * round))) }
    }

    @Test("replayed votes of earlier rounds don't crowd out the newest")
    func replay() {
        var bounds = begun()
        for round in 1...100 { _ = admit(&bounds, vote(UInt64(round))) }
        #expect(admit(&bounds, vote(5_000), isOwn: true))
    }

    @Test("a peer that sends many useless messages is ignored for ten seconds")
    func useless() {
        var checks = UselessChecks()
        let (noisy, quiet) = (ConnectionID(rawValue: 1), ConnectionID(rawValue: 2))
        for _ in 0..<UselessChecks.limit {
            #expect(!checks.isExceeded(by: noisy, now: now))
            checks.note(noisy, now: now)
        }
        #expect(checks.isExceeded(by: noisy, now: now + .seconds(9)) && !checks.isExceeded(by: quiet, now: now))
        #expect(!checks.isExceeded(by: noisy, now: now + .seconds(10)))
    }
}
