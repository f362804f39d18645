import StarlingDevP2P

// Converts each downloader's actions.
extension DownloadsAction {
    init(_ action: RecordDownloader.Action, of kind: DownloadKind) {
        switch action {
        case .send(let message, let peer): self = .send(message, to: peer)
        case .ask(let message, let peer): self = .ask(message, of: peer)
        case .run(let task):
            let name: StaticString = kind.isBackfill ? "backfill history" : "check records"
            self = .run(DownloadJob(name: name, isBackground: kind.isBackfill) { .records(kind, task.run(on: $0)) })
        case .report(let offence, let peer): self = .report(offence.detailed(in: kind.records?.responseName), by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            self = .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .failed(let why): self = .failed(why)
        }
    }

    init(_ action: TrustedHeaders.Action) {
        switch action {
        case .send(let message, let peer): self = .send(message, to: peer)
        case .run(let task): self = .run(DownloadJob(name: "check headers") { .headers(task.run(on: $0)) })
        case .report(let offence, let peer): self = .report(offence.detailed(in: "BlockHeaders"), by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            self = .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .found(let head, let changed): self = .trusted(head, changed: changed)
        case .failed(let why): self = .trustFailed(why)
        }
    }

    /// Nil for `progress`: callers read `BlockDownloader.progress` instead.
    init?(_ action: DownloadAction) {
        switch action {
        case .send(let message, let peer): self = .send(message, to: peer)
        case .run(let task): self = .run(DownloadJob(name: "check a download") { .blocks(task.run(on: $0)) })
        case .importBlocks(let blocks, let id): self = .importBlocks(blocks, id: id)
        case .importHeaders(let headers, let id): self = .importHeaders(headers, id: id)
        case .report(let offence, let peer): self = .report(offence.detailed(in: "BlockHeaders"), by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            self = .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .started(let target): self = .started(target: target)
        case .progress: return nil
        case .finished(let number): self = .finished(number: number)
        }
    }

    /// Nil for `fetchLists`, which is for another downloader.
    init?(_ action: StateDownloader.Action) {
        switch action {
        case .send(let message, let peer): self = .ask(message, of: peer)
        case .run(let task) where task.isExclusive: self = .openState(task)
        case .run(let task): self = .run(DownloadJob(name: "check a state") { .state(task.run(on: $0)) })
        case .report(let offence, let peer): self = .report(offence.detailed(in: "response", of: "snap"), by: peer)
        case .credit(let merit, let peer, let bytes, let latency):
            self = .credit(merit, to: peer, bytes: bytes, latency: latency)
        case .fetchLists: return nil
        case .restarted(let why): self = .stateRestarted(why)
        case .finished(let block): self = .stateFetched(block)
        case .failed(let why): self = .failed(why)
        }
    }

    init(_ action: StateInquiry.Action) {
        switch action {
        case .send(let message, let peer): self = .ask(message, of: peer)
        case .check(let check): self = .run(DownloadJob(name: "check an offer") { .inquiry(check.run(on: $0)) })
        case .report(let offence, let peer): self = .report(offence.detailed(in: "AccountRange", of: "snap"), by: peer)
        case .failed(let why): self = .failed(why)
        }
    }
}
