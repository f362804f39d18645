"""A test suite for Wake, which launches `starling dev` as anvil. traces.py runs it in Wake's own environment."""

from wake.testing import Account, chain, must_revert

# Returns the timestamp, or reverts if it is called with data.
CLOCK = bytes.fromhex("60108060095f395ff3" + "36600c57425f5260205ff3005b5f5ffd")


@chain.connect()
def test_transfers_and_snapshots():
    payer, stranger = chain.accounts[0], Account(0xF00D)
    with chain.snapshot_and_revert():
        assert stranger.transact(from_=payer, value=5).status == 1
        assert stranger.balance == 5
    assert stranger.balance == 0


@chain.connect(accounts=3, chain_id=99)
def test_time_and_reverts():
    assert (len(chain.accounts), chain.chain_id) == (3, 99)
    clock = chain.deploy(CLOCK)
    before = chain.blocks["latest"].timestamp
    chain.mine(lambda timestamp: timestamp + 86_400)
    assert int.from_bytes(clock.call(), "big") >= before + 86_400
    with must_revert():
        clock.transact(b"x", gas_limit=100_000)


@chain.connect()
def test_impersonation():
    whale = Account(0xBEEF)
    whale.balance = 10**18
    assert Account(0xF00D).transact(from_=whale, value=7).status == 1
