public import StarlingStorage

extension QBFTRules {
    public func blockInterval(after head: ChainHead, hasTransactions: Bool) -> UInt64? {
        let next = settings(after: head)
        return hasTransactions ? next.period : max(next.period, next.emptyPeriod)
    }
}
