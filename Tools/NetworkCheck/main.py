"""Checks within ten minutes that Starling can join a network. It needs no consensus client, and writes nothing to disk.

steps:
  DNS        `starling dns sync` reads the network's node lists, and verifies their signatures.
  discovery  `starling discv4 crawl` or `discv5 crawl` finds a node of this network that isn't a bootnode.
  TCP        A node accepts a connection. This and the later steps are those of `starling rlpx ping --sample`.
  handshake  The RLPx handshake, Hello and the eth Status complete.
  fork ID    The peer's fork ID is compatible now, and such peers outnumber those that have passed an unknown fork.
  headers    Up to 64 headers lead down from the peer's head, which is at most 15 minutes old. A second peer must
             have the block 8 below that head, the pivot.
  bodies     The bodies of up to 8 blocks with transactions, from the pivot downwards, match their headers.
  receipts   So do the receipts of those blocks.
  snap       A range of accounts has a valid proof for the pivot's state root.

The responses are verified by the code that verifies them in a sync. The check doesn't execute blocks, link the headers to
the genesis block, or test inbound connections. Two colluding peers can forge a chain, so compare the reported block with a
block explorer.

Full peers are dialed again until the time limit. Once every step has passed, the check samples further peers for up to a
minute, to cover more clients.

exit codes: 0 if every step was observed, 1 if not, 2 for a usage error, 130 after Ctrl-C.
"""

import argparse
import asyncio
import ipaddress
import signal
import sys

import report
import verdict
from commands import CommandError, Starling
from network import ROOT, Network
from survey import Survey


def name_server(text: str) -> str:
    host, _, port = (text if ":" in text else f"{text}:53").partition(":")
    try:
        if 0 < int(port) < 65_536:
            return f"{ipaddress.IPv4Address(host)}:{int(port)}"
    except ValueError:
        pass
    raise argparse.ArgumentTypeError(f"'{text}' is not an IPv4 address with an optional port")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="Tools/check-network", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    directory = "a directory with genesis.json and bootnodes.txt,\nwhich must name a bootnode and a DNS list (see `starling dns sign`)"
    parser.add_argument("network", help=f"sepolia, hoodi, mainnet, or {directory}")
    parser.add_argument("--starling", metavar="PATH", default=str(ROOT / ".build/release/starling"), help="default: that of ./Tools/build")
    parser.add_argument("--timeout", metavar="SECONDS", type=int, default=590, help="time limit (default: %(default)s)")
    parser.add_argument("--dns-server", metavar="IP[:PORT]", type=name_server, help="name server (default: the system's)")
    options = parser.parse_args()
    if options.timeout < 1:
        parser.error("--timeout must be at least 1")
    return options


async def check(options: argparse.Namespace) -> int:
    starling = Starling(options.starling)
    await starling.require_sampling()
    network = await Network.load(options.network, starling)
    survey = Survey(starling, network, options.dns_server)
    report.log(f"Checking {network.name} for up to {options.timeout} s")
    work = asyncio.create_task(survey.run())
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, work.cancel)
    try:
        await asyncio.wait_for(work, options.timeout)
    except TimeoutError:
        report.log("The time limit has passed")
    except asyncio.CancelledError:
        print(report.table(survey.seen), "Interrupted.", sep="\n\n")
        return 130
    results = verdict.results(survey.seen)
    print(report.summary(survey.seen, results))
    return 0 if verdict.has_passed(survey.seen, results) else 1


def main() -> int:
    try:
        return asyncio.run(check(parse_options()))
    except CommandError as error:
        print(f"check-network: {report.printable(str(error), 500)}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
