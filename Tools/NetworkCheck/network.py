"""The network to check, as its directory defines it."""

import base64
import re
from dataclasses import dataclass
from pathlib import Path

from commands import CommandError, Starling

ROOT = Path(__file__).resolve().parents[2]


def node_key(address: str) -> str:
    """The x coordinate of a node's public key, which identifies it both in an enode URL and in an ENR."""
    if address.startswith("enode://"):
        return address.removeprefix("enode://")[:64].lower()
    record = base64.urlsafe_b64decode(address.removeprefix("enr:") + "==")
    # The RLP of the entry's name, and the header of its value, a compressed key (EIP-778).
    return record.partition(b"\x89secp256k1\xa1")[2][1:33].hex()


@dataclass(frozen=True)
class Network:
    name: str
    genesis: str
    bootnodes: list[str]
    lists: list[str]
    # For each fork hash from genesis on, the block or time of the next fork; 0 if there is none.
    forks: dict[str, int]

    @staticmethod
    async def load(name: str, starling: Starling) -> "Network":
        built_in = ROOT / "Genesis" / name
        directory = built_in if "/" not in name and built_in.is_dir() else Path(name).resolve()
        try:
            words = re.sub("#.*", "", (directory / "bootnodes.txt").read_text(errors="replace")).replace(",", " ").split()
        except OSError as error:
            raise CommandError(f"'{name}' is neither a network in Genesis nor a directory with a bootnodes.txt") from error
        genesis = str(directory / "genesis.json")
        # This also validates bootnodes.txt.
        table = await starling.run("genesis", "forkids", genesis)
        if table.code != 0:
            raise CommandError(table.last_error)
        bootnodes = [word for word in words if word.startswith(("enode://", "enr:"))]
        lists = [word for word in words if word.startswith("enrtree://")]
        if not bootnodes or not lists:
            raise CommandError(f"{directory}/bootnodes.txt must have a bootnode and a DNS node list (enrtree://KEY@DOMAIN)")
        forks = {fork: int(following) for fork, following in re.findall(r"0x([0-9a-f]{8}) +(\d+)", table.text)}
        return Network(directory.name, genesis, bootnodes, lists, forks)
