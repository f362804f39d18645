import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

// Verification on demand, for owners that have set `sample`.
extension NodeDiscovery {
    /// The larger of the numbers of live entries and of sampled nodes. Lookups are frequent only while it is small.
    var knownCount: Int { max(table.liveCount, sample?.count ?? 0) }

    /// The number of further dial candidates that the owner needs.
    var demand: Int { sample?.demand ?? 0 }

    /// Adds a node to the sample, unless it was drawn or reported before. Returns whether it has to wait there.
    mutating func enqueueInSample(_ entry: CandidateSample.Entry, isVerified: Bool) -> Bool {
        guard sample?.wasDrawn(entry.contact.id) == false, announced[entry.contact.id] == nil else { return false }
        sample?.add(entry, isVerified: isVerified, random: &random)
        return true
    }

    /// Draws the nodes that are due. Those that are live in the table need no further ping.
    mutating func drawCandidates(_ now: Instant) {
        while let contact = recordSearch.next(demand: demand, now: now, random: &random) {
            // One unwanted node in 12 is still verified and reported, so that the owner notices a fork that it has
            // missed.
            if Int.random(in: 0..<12, using: &random) == 0 { verifications.add(contact, by: .v5, now: now) }
            let target = PublicKey(random.bytes(PublicKey.byteCount)) ?? contact.publicKey
            sides.query(contact, for: .nodes(target: target), by: .v5, as: local, now: now)
            handleOutcomes(now)
        }
        while let entry = sample?.draw(now: now, random: &random) {
            if let known = table[entry.contact.id], known.liveVersions.contains(entry.version) {
                report(known.contact, seq: entry.seq, by: entry.version)
            } else {
                verifications.add(entry.contact, by: entry.version, now: now)
            }
        }
    }
}
