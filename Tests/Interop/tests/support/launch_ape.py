"""A test suite for ape-foundry, which launches `starling dev` as anvil. traces.py runs it in ape's own environment."""

import json
import os

import ape
import pytest
from ape.contracts import ContractContainer
from ethpm_types import ContractType

STRANGER = "0x" + "f0" * 20


@pytest.fixture
def traced(accounts):
    given = json.loads(os.environ["TRACED"])
    kind = ContractType(contractName="Traced", abi=given["abi"], deploymentBytecode={"bytecode": given["bytecode"]})
    return accounts[0].deploy(ContractContainer(kind))


def test_calls_and_reverts(traced, accounts):
    assert traced.work(accounts[1], value=5, sender=accounts[0]).return_value == 7
    with ape.reverts("refused"):
        traced.refuse(sender=accounts[0])


def test_isolation(accounts, chain):
    assert chain.provider.name == "foundry"
    assert [account.balance for account in accounts[:2]] == [10_000 * 10**18] * 2


def test_time(chain):
    before = chain.blocks.head.timestamp
    chain.mine(deltatime=86_400)
    assert chain.blocks.head.timestamp >= before + 86_400


def test_impersonation(accounts, chain):
    chain.set_balance(STRANGER, 10**18)
    accounts[STRANGER].transfer(accounts[1], 7)
    assert accounts[1].balance == 10_000 * 10**18 + 7
