import StarlingRLP

extension EthMessage {
    /// Appends the payload, which is one list. The message must belong to the version: a Status of eth/68 has no
    /// encoding in eth/69.
    func encode(_ version: EthVersion, into writer: inout RLPWriter) {
        switch self {
        case .status(let status): writer.write(status)
        case .newBlockHashes(let blocks): writer.write(list: blocks)
        case .transactions(let transactions): writer.write(transactions)
        case .getBlockHeaders(let id, let request): writer.request(id) { $0.write(request) }
        case .blockHeaders(let id, let headers):
            writer.request(id, ofAbout: headers.payload.count) { $0.write(headers) }
        case .blockBodies(let id, let bodies): writer.request(id, ofAbout: bodies.payload.count) { $0.write(bodies) }
        case .getBlockBodies(let id, let hashes), .getPooledTransactions(let id, let hashes),
            .getBlockAccessLists(let id, let hashes):
            writer.request(id) { $0.write(list: hashes) }
        case .getReceipts(let id, let hashes, let skipping):
            writer.request(id) { list in
                if version.hasPartialReceipts { list.write(skipping) }
                list.write(list: hashes)
            }
        case .blockAccessLists(let id, let lists): writer.request(id) { $0.write(lists) }
        case .newBlock(let block, let totalDifficulty):
            writer.list { list in
                list.write(block)
                list.write(totalDifficulty)
            }
        case .newPooledTransactionHashes(let announcements): announcements.encode(version, to: &writer)
        case .pooledTransactions(let id, let transactions): writer.request(id) { $0.write(transactions) }
        case .receipts(let id, let receipts):
            precondition(receipts.form == version.receiptForm, "receipts encoded for another version")
            writer.request(id, ofAbout: receipts.payload.count) { list in
                if version.hasPartialReceipts { list.write(receipts.isLastIncomplete) }
                list.write(receipts)
            }
        case .getCells(let id, let request):
            writer.list { list in
                list.write(id)
                request.encodeFields(to: &list)
            }
        case .cells(let id, let response):
            writer.list { list in
                list.write(id)
                response.encodeFields(to: &list)
            }
        case .blockRangeUpdate(let range): writer.list { range.encodeFields(to: &$0) }
        }
    }
}

extension RLPWriter {
    /// `[id, body]`, the form of requests and responses since eth/66 (EIP-2481).
    fileprivate mutating func request(_ id: UInt64, _ body: (inout RLPWriter) -> Void) {
        list { list in
            list.write(id)
            body(&list)
        }
    }

    /// Like `request(_:_:)`, for a response that may be large, with about `count` bytes.
    fileprivate mutating func request(_ id: UInt64, ofAbout count: Int, _ body: (inout RLPWriter) -> Void) {
        list(ofAbout: count) { list in
            list.write(id)
            body(&list)
        }
    }
}
