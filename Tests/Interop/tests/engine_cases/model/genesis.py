"""Fork schedules and their genesis files."""

from dataclasses import dataclass

from chains import CHAIN_ID, FUNDS, GAS_LIMIT, START, sender

from .state import State
from .transactions import GWEI, RECORDER, RECORDER_CODE

SLOT = 12
ACCOUNTS = 8
TARGET_BLOBS, MAX_BLOBS, BLOB_FEE_FRACTION = 3, 6, 3_338_477
EARLY_FORKS = ("homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul")
FORKS = ("shanghai", "cancun", "prague", "osaka", "amsterdam")
# The system contract of EIP-4788, and the length of its ring buffer.
BEACON_ROOTS, BEACON_HISTORY = bytes.fromhex("000f3df6d732807ef1319fb7b8bb8522d0beac02"), 8191
BEACON_ROOTS_CODE = bytes.fromhex(
    "3373fffffffffffffffffffffffffffffffffffffffe14604d57602036146024575f5ffd5b5f35801560495762001fff8106908154"
    "14603c575f5ffd5b62001fff01545f5260205ff35b5f5ffd5b62001fff42064281555f359062001fff015500"
)


@dataclass(frozen=True)
class Schedule:
    """The activation times of the first forks of `FORKS`, and the timestamp of the genesis block."""

    times: tuple[int, ...] = ()
    start: int = START

    @staticmethod
    def at_blocks(*numbers: int) -> "Schedule":
        """Activates each fork at a block number, provided that no slot is skipped."""
        return Schedule(tuple(START + SLOT * number if number else 0 for number in numbers))

    def version(self, timestamp: int) -> int:
        """Returns 1 for Paris, 2 for Shanghai and 3 for Cancun, which are also the versions of their methods."""
        return 1 + sum(time <= timestamp for time in self.times)

    def genesis(self) -> dict:
        config = {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0, "depositContractAddress": "0x" + "dd" * 20}
        config |= {f"{fork}Block": 0 for fork in (*EARLY_FORKS, "berlin", "london")}
        config |= {f"{fork}Time": time for fork, time in zip(FORKS, self.times)}
        blobs = {"target": TARGET_BLOBS, "max": MAX_BLOBS, "baseFeeUpdateFraction": BLOB_FEE_FRACTION}
        config["blobSchedule"] = dict.fromkeys(FORKS[1 : len(self.times)], blobs)
        alloc = {
            address.hex(): {"balance": hex(account.balance), "code": "0x" + account.code.hex()}
            for address, account in genesis_state().accounts.items()
        }
        header = {"timestamp": self.start, "gasLimit": GAS_LIMIT, "difficulty": 0, "baseFeePerGas": GWEI}
        return {"config": config, "alloc": alloc, "extraData": "0x"} | {key: hex(n) for key, n in header.items()}


SCHEDULES = {"paris": Schedule(), "shanghai": Schedule.at_blocks(0), "cancun": Schedule.at_blocks(0, 0)}


def genesis_state() -> State:
    state = State()
    for index in range(ACCOUNTS):
        state.credit(sender(index)[1], FUNDS)
    state.update(RECORDER, code=RECORDER_CODE)
    state.update(BEACON_ROOTS, code=BEACON_ROOTS_CODE)
    return state
