# pragma version ^0.4.0
# A contract with one of each kind of trace: a storage write, a subcall, a creation, a transfer and a revert.

total: public(uint256)


@external
@payable
def work(recipient: address) -> uint256:
    self.total += 7
    print("total is %d", self.total, hardhat_compat=True)
    send(recipient, msg.value)
    copy: address = create_minimal_proxy_to(self)
    succeeded: bool = raw_call(copy, method_id("refuse()"), revert_on_failure=False)
    assert not succeeded
    return self.total


@external
def refuse():
    raise "refused"
