package import StarlingSansIO

extension Downloads {
    /// Removes and returns the actions since the last call. Those for the head and the state come before those of the backfill.
    package mutating func takeActions(now: Instant) -> [DownloadsAction] {
        var actions = outbox.drain()
        actions += headers.takeActions().map(DownloadsAction.init)
        actions += blocks.takeActions().compactMap(DownloadsAction.init)
        for action in state.takeActions() {
            if case .fetchLists(let blocks) = action { records[.accessLists].fetch(blocks, now: now, &scheduler) }
            if let action = DownloadsAction(action) { actions.append(action) }
        }
        actions += inquiry.takeActions().map(DownloadsAction.init)
        for kind in Self.recordKinds where records[kind].hasActions {
            actions += records[kind].takeActions().map { DownloadsAction($0, of: kind) }
        }
        if let peer = nextDowngrade(now: now) { actions.append(.reconnect(peer)) }
        return actions
    }

    /// Handles the result of a `run` action.
    package mutating func jobCompleted(_ result: DownloadJob.Result, now: Instant) {
        switch result {
        case .records(let kind, let result): records[kind].taskCompleted(result, now: now, &scheduler)
        case .accessListsBackfilled: break
        case .headers(let result): headers.taskCompleted(result, now: now, &scheduler)
        case .blocks(let result): blocks.taskCompleted(result, now: now, &scheduler)
        case .state(let result): state.taskCompleted(result, now: now, &scheduler)
        case .inquiry(let result): inquiry.checked(result, now: now, &scheduler)
        }
    }
}
