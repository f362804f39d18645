#!/usr/bin/env python3
"""Runs the examples of peer-to-peer techniques on sockets, as their READMEs do. pyD3TN checks the bundles.

The examples must be built, in the directory of `starling`.
"""

import argparse
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from eth_account import Account
from pyd3tn.bundle7 import Bundle

from nodes import Network, free_port, wait_for
from programs import Program


class Examples:
    def __init__(self, network):
        self.network = network
        self.directory = Path(network.folder)
        self.chain = network.new_node("dev")
        self.chain.launch([network.starling, "dev", "--http.port", str(self.chain.http)])

    def start(self, name, *arguments):
        return Program(Path(self.network.starling).with_name(f"starling-{name}"), *arguments)

    def roster(self, name, count):
        """Returns key files and their ENRs."""
        keys, records = [self.directory / f"{name}{index}.key" for index in range(count)], []
        for key in keys:
            subprocess.run([self.network.starling, "key", "generate", key], check=True, capture_output=True)
            command = [self.network.starling, "key", "to-enr", key, "--tcp", str(free_port())]
            records.append(subprocess.check_output(command, text=True).strip())
        return keys, records

    def transaction(self):
        """Returns a signed transaction of a new, funded account."""
        account = Account.create()
        self.chain.call("anvil_setBalance", account.address, hex(10**18))
        fields = {"to": account.address, "gas": 21_000, "gasPrice": 10**10, "nonce": 0, "chainId": int(self.chain.call("eth_chainId"), 16)}
        return account.sign_transaction(fields).raw_transaction.to_0x_hex()

    def mine(self, transaction):
        digest = self.chain.call("eth_sendRawTransaction", transaction)
        assert wait_for(lambda: self.chain.receipt(digest), "the transaction is mined")["status"] == "0x1"

    def store_and_forward(self, ports):
        transaction = self.transaction()
        with self.start("courier", self.directory / "village", ports[0]) as village:
            village.type(transaction)
            village.wait_for("transaction ")
            with self.start("courier", self.directory / "bus", ports[1], "enode:" + village.wait_for("enode:")) as bus:
                bus.wait_for("transaction ")
        with (
            self.start("courier", self.directory / "town", ports[2]) as town,
            self.start("courier", self.directory / "bus", ports[1], "enode:" + town.wait_for("enode:")),
        ):
            self.mine(town.wait_for("transaction "))
        encoded = bytes.fromhex(town.wait_for("bundle "))
        bundle = Bundle.parse(encoded)
        primary = bundle.primary_block
        assert bytes(bundle) == encoded, "pyD3TN computes other CRCs or another encoding"
        assert "0x" + bundle.payload_block.data.hex() == transaction
        assert (str(primary.source), str(primary.destination)) == (f"ipn:{ports[0]}.1", "dtn://gateways/~transactions")
        assert abs(primary.creation_time.time.timestamp() - time.time()) < 300
        self.network.ok("a restarted courier carries a transaction to the chain, in a bundle that pyD3TN reads")

    def onion(self, keys, records):
        transaction = self.transaction()
        with ExitStack() as stack:
            mixes = [stack.enter_context(self.start("onion", key, *records)) for key in keys]
            for mix in mixes:
                mix.wait_for("listening")
            # Three copies take three paths, and the first to arrive ends the wait.
            for _ in range(3):
                mixes[0].type(transaction)
            (exited, *_) = wait_for(lambda: [line for mix in mixes for line in mix.printed("transaction ")], "an exit prints it", 180)
            assert exited == transaction and not mixes[0].printed("transaction ")
            self.mine(exited)
        self.network.ok("a transaction reaches the chain through five mixes")

    def membership(self, keys, records):
        with ExitStack() as stack:
            members = [stack.enter_context(self.start("membership", "join", key, *records)) for key in keys]
            wait_for(
                lambda: all(len({peer.split("@")[0] for peer in one.printed("connected to ")}) == len(keys) - 1 for one in members),
                "the members are connected",
            )
            # Three posts span at most two epochs.
            for _ in range(3):
                members[0].type("hello")
            members[0].wait_for("not sent: you have already posted")
            wait_for(lambda: all(any(line.endswith(": hello") for line in one.lines) for one in members), "all have the post", 30)
        self.network.ok("a member's post reaches the others, and a second one is refused")

    def cheques(self):
        with self.start("cheques", 0) as seller:
            url = "enode:" + seller.wait_for("enode:")
            with self.start("cheques", 1, url, "--buy", 25) as buyer, self.start("cheques", 9, url, "--buy", 25) as cheat:
                buyer.wait_for("received 25 chunks")
                for ending in ("for 25 is paid", "for 10 bounces"):
                    wait_for(lambda ending=ending: any(line.endswith(ending) for line in seller.lines), f"a cheque {ending}")
                assert [line.split()[0] for line in cheat.printed("received ")] == ["5", "10"]
        self.network.ok("a buyer's cheques are paid, and a buyer without funds gets ten chunks")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("starling", help="the starling binary")
    with tempfile.TemporaryDirectory() as directory, Network(directory, parser.parse_args().starling) as network:
        examples = Examples(network)
        runs = [
            (examples.store_and_forward, [free_port() for _ in range(3)]),
            (examples.onion, *examples.roster("mix", 6)),
            (examples.membership, *examples.roster("member", 3)),
            (examples.cheques,),
        ]
        # They mostly wait, so they run concurrently.
        with ThreadPoolExecutor() as pool:
            for run in [pool.submit(*run) for run in runs]:
                run.result()


if __name__ == "__main__":
    main()
