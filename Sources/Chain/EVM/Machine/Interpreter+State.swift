import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives

extension Interpreter {
    /// Warms an account, and charges for the access if it was cold (EIP-2929).
    func chargeAccountAccess(_ account: Int, _ frame: FramePointer) throws(Stop) {
        guard fork >= .berlin, journal.warm(account) else { return }
        try frame.charge(costs.coldAccount)
    }

    func readAccount(_ operation: Operation, _ frame: FramePointer) throws(Stop) {
        if operation == .selfbalance {
            return frame.push(try journal.load(frame.pointee.call.account).pointee.current.balance)
        }
        let index = journal.accountIndex(of: Address(frame.pop()))
        try chargeAccountAccess(index, frame)
        let account = try journal.load(index)
        switch operation {
        case .balance: frame.push(account.pointee.current.balance)
        case .extcodesize: frame.push(UInt256(UInt64(try journal.code(index).count)))
        default:
            let isEmpty = account.pointee.current.isEmpty
            frame.push(isEmpty ? .zero : UInt256(bigEndian: account.pointee.current.codeHash))
        }
    }

    func accessStorage(_ operation: Operation, _ frame: FramePointer) throws(Stop) {
        let account = frame.pointee.call.account
        switch operation {
        case .sload:
            let slot = journal.slotIndex(frame.pop(), account)
            if fork >= .berlin, journal.warmSlot(slot) { try frame.charge(costs.coldSlot) }
            frame.push(try journal.loadSlot(slot).pointee.current)
        case .sstore: try store(frame)
        case .tload: frame.push(journal.transientSlot(frame.pop(), account))
        default:
            try frame.requireWritable()
            let (key, value) = (frame.pop(), frame.pop())
            journal.setTransientSlot(key, account, to: value)
        }
    }

    private func store(_ frame: FramePointer) throws(Stop) {
        try frame.requireWritable()
        let (key, value) = (frame.pop(), frame.pop())
        // EIP-2200: the call stipend never pays for a write.
        if fork >= .istanbul, frame.pointee.registers.gas <= 2300 { throw .halted(.outOfGas) }
        let index = journal.slotIndex(key, frame.pointee.call.account)
        if fork >= .berlin, journal.warmSlot(index) { try frame.charge(costs.store.cold) }
        // From Amsterdam on, a slot is read only after its access is paid (EIP-7928).
        if fork >= .amsterdam, frame.pointee.registers.gas < costs.store.sload { throw .halted(.outOfGas) }
        let slot = try journal.loadSlot(index)
        let (original, current) = (slot.pointee.original, slot.pointee.current)
        if costs.store.isNet {
            try chargeNetStore(frame, original, current, value)
        } else {
            try frame.charge(current.isZero && !value.isZero ? costs.store.set : costs.store.reset)
            if !current.isZero && value.isZero { journal.changeRefund(by: costs.store.clearsRefund) }
        }
        if current != value { journal.setSlot(index, to: value) }
    }

    /// Net gas metering for SSTORE (EIP-2200, with EIP-2929, EIP-3529 and EIP-8037).
    private func chargeNetStore(
        _ frame: FramePointer, _ original: UInt256, _ current: UInt256, _ value: UInt256
    ) throws(Stop) {
        let costs = costs.store
        if current == value { return try frame.charge(costs.sload) }
        if original == current {
            if original.isZero {
                try frame.charge(costs.set)
                return try frame.chargeState(self.costs.state.slot)
            }
            if value.isZero { journal.changeRefund(by: costs.clearsRefund) }
            return try frame.charge(costs.reset)
        }
        if !original.isZero {
            if current.isZero { journal.changeRefund(by: -costs.clearsRefund) }
            if value.isZero { journal.changeRefund(by: costs.clearsRefund) }
        }
        if original == value {
            journal.changeRefund(by: Int64(original.isZero ? costs.set : costs.reset) - Int64(costs.sload))
            if original.isZero {
                frame.pointee.stateGas.refund(self.costs.state.slot, to: &frame.pointee.registers.gas)
            }
        }
        try frame.charge(costs.sload)
    }

    func log(topics count: Int, _ frame: FramePointer) throws(Stop) {
        try frame.requireWritable()
        let (offset, size) = (frame.pop(), frame.pop())
        try frame.charge(375 * UInt64(count) + 8 * min(size.uint64 ?? .max, 1 << 56))
        let data = [UInt8](memory[try expand(frame, offset, size)])
        let topics = (0..<count).map { _ in frame.pop().bigEndian }
        add(Log(address: frame.pointee.call.address, topics: topics, data: data))
    }

    func add(_ log: Log) {
        journal.add(log)
        tracer?.logged(log)
    }

    func selfDestruct(_ frame: FramePointer) throws(Stop) {
        try frame.requireWritable()
        let beneficiary = Address(frame.pop())
        let (index, account) = (journal.accountIndex(of: beneficiary), frame.pointee.call.account)
        // Unlike other opcodes, SELFDESTRUCT's constant cost doesn't include a warm access.
        if fork >= .berlin, journal.warm(index) { try frame.charge(costs.coldAccount + 100) }
        let balance = try journal.load(account).pointee.current.balance
        if fork >= .tangerineWhistle {
            let flags = try journal.load(index).pointee.flags
            let isEmpty = journal[index].pointee.current.isEmpty
            let isNew = fork >= .spuriousDragon ? isEmpty && !balance.isZero : !flags.contains(.exists)
            if isNew {
                try frame.charge(costs.newAccount)
                try frame.chargeState(costs.state.account)
            }
        }
        if fork < .london, !journal[account].pointee.flags.contains(.isDestroyed) { journal.changeRefund(by: 24000) }

        let isDestroyed = fork < .cancun || journal[account].pointee.flags.contains(.isNew)  // EIP-6780
        if index != account {
            try transfer(balance, from: account, to: index)
        } else if isDestroyed, fork < .amsterdam {
            try journal.change(account).pointee.current.balance = .zero
        }
        if isDestroyed { journal.destroy(account) }
        if let tracer {
            traceCost(of: frame)
            let from = frame.pointee.call.address
            tracer.entered(
                TracedFrame(
                    kind: .selfDestruct, depth: depth, from: from, to: beneficiary, input: memory[MemoryRange()],
                    gas: 0,
                    value: balance))
            tracer.left(Outcome(.returned, gasLeft: 0), gasUsed: 0)
        }
        try end(.returned, UnsafeRawBufferPointer(start: nil, count: 0))
    }

    /// Transfers value; the sender's balance must cover it. The recipient exists and is touched afterwards, even if the
    /// value is 0.
    func transfer(_ value: UInt256, from sender: Int, to recipient: Int) throws(Stop) {
        if value.isZero { return try journal.touch(recipient) }
        let payer = try journal.change(sender)
        payer.pointee.current.balance = payer.pointee.current.balance &- value
        let account = try journal.change(recipient)
        account.pointee.current.balance = account.pointee.current.balance &+ value
        guard fork >= .amsterdam, sender != recipient else { return }
        let (from, to) = (journal[sender].pointee.address, journal[recipient].pointee.address)
        add(Log(transferOf: value, from: from, to: to))
    }
}

extension Log {
    /// Creates the log that each ether transfer emits (EIP-7708).
    init(transferOf value: UInt256, from sender: Address, to recipient: Address) {
        self.init(
            address: .system, topics: [Self.transfer, UInt256(sender).bigEndian, UInt256(recipient).bigEndian],
            data: value.bigEndian.bytes)
    }

    /// Keccak-256 of `Transfer(address,address,uint256)`.
    private static let transfer = Keccak256.hash("Transfer(address,address,uint256)".utf8)
}

extension Address {
    /// The caller of system calls (EIP-4788).
    static let system = Address(.zero &- 2)
}
