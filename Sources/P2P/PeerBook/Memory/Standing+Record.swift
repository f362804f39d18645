import StarlingDevP2P
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

extension Standing {
    /// Times are absolute, so that scores decay and bans end while the node is down.
    func record(of id: NodeID) -> PeerRecord {
        .make(.standing, id.bytes) { list in
            list.write(asOf.recorded)
            list.write(latchedState >= .ignored)
            list.write(latchedState >= .excluded)
            list.list { list in
                for tally in tallies {
                    list.list { list in
                        list.write(Array(tally.offence.rawValue.utf8))
                        list.write(UInt64(max(0, tally.count)))
                        list.write(tally.last.recorded)
                        list.write(UInt64(max(0, tally.points)))
                        list.write(UInt64(max(0, tally.remainingNanoseconds)))
                    }
                }
            }
            list.list { list in
                guard let ban else { return }
                list.write(ban.until.recorded)
                list.write(Array(ban.offence.rawValue.utf8))
            }
            list.write(UInt64(max(0, bans)))
        }
    }

    /// Decodes a standing. Scores and bans are clamped to their maximums, in case the clock was wrong when they were
    /// stored.
    init(_ fields: inout RLPReader, _ table: ReputationTable, now: Instant) throws(RLPError) {
        self.init(asOf: min(try fields.instant(), now))
        let wasIgnored = try fields.read(Bool.self)
        let wasExcluded = try fields.read(Bool.self)
        latchedState = wasExcluded ? .excluded : wasIgnored ? .ignored : .clear
        var headroom = table.point.nanoseconds * Int64(table[.maximum])
        tallies = try fields.readList(limit: Offence.allCases.count) { (list) throws(RLPError) in
            var list = try list.readList()
            var tally = OffenceTally(
                offence: try list.offence(), count: try list.count(), last: min(try list.instant(), now),
                points: try list.count(), remainingNanoseconds: try list.int64())
            try list.expectEnd()
            tally.remainingNanoseconds = min(tally.remainingNanoseconds, headroom)
            headroom -= tally.remainingNanoseconds
            return tally
        }
        var list = try fields.readList()
        if !list.isAtEnd {
            let longest = now + .seconds(table[.longestBanSeconds])
            ban = Ban(until: min(try list.instant(), longest), offence: try list.offence())
        }
        try list.expectEnd()
        bans = try fields.count()
    }
}

extension SubnetScores.Entry {
    func record(of subnet: Subnet) -> PeerRecord {
        .make(.subnet, subnet.first.bytes) { list in
            list.write(clearAt.recorded)
            list.write(reachedClose)
        }
    }

    init(_ fields: inout RLPReader, _ table: ReputationTable, now: Instant) throws(RLPError) {
        let longest = now + table.point * table[.subnetMaximum]
        self.init(clearAt: min(try fields.instant(), longest), reachedClose: try fields.read())
    }
}

extension Standings.AddressBan {
    func record(of ip: IPAddress) -> PeerRecord {
        .make(.addressBan, ip.bytes) { list in
            list.write(until.recorded)
            list.list { for node in nodes { $0.write(node) } }
        }
    }

    init(_ fields: inout RLPReader, _ table: ReputationTable, now: Instant) throws(RLPError) {
        let longest = now + .seconds(table[.longestBanSeconds])
        let until = min(try fields.instant(), longest)
        self.init(nodes: try fields.readList(limit: table[.bannedNodesPerAddress]), until: until)
    }
}

extension RLPReader {
    fileprivate mutating func offence() throws(RLPError) -> Offence {
        let name = String(decoding: try readBytes(limit: 64), as: UTF8.self)
        guard let offence = Offence(rawValue: name) else { throw .invalidValue }
        return offence
    }
}
