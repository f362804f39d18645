"""eth-ape's trace features. traces.py runs this in ape's own environment, and passes the node and the contract as JSON."""

import json
import sys

import ape
from ape.contracts import ContractContainer
from ape_ethereum.trace import TraceApproach
from ethpm_types import ContractType
from evm_trace import vmtrace
from web3.middleware import ExtraDataToPOAMiddleware


def main() -> None:
    given = json.loads(sys.argv[1])
    with ape.networks.parse_network_choice(given["url"]) as provider:
        if ExtraDataToPOAMiddleware not in provider.web3.middleware_onion:
            provider.web3.middleware_onion.inject(ExtraDataToPOAMiddleware, layer=0)
        owner, other = ape.accounts.test_accounts[0], ape.accounts.test_accounts[1]
        kind = ContractType(contractName="Traced", abi=given["abi"], deploymentBytecode={"bytecode": given["bytecode"]})
        contract = owner.deploy(ContractContainer(kind))
        receipt = contract.work(other, value=5, sender=owner)
        assert receipt.return_value == 7
        trace = provider.get_transaction_trace(receipt.txn_hash, call_trace_approach=TraceApproach.PARITY)
        calls = [(call.call_type.value, call.failed) for call in trace.get_calltree().calls]
        assert calls == [("STATICCALL", False), ("CALL", False), ("CREATE", False), ("CALL", True)], calls
        receipt.show_trace()
        receipt.show_gas_report()
        for options in ({}, {"gas": 100_000}):
            with ape.reverts("refused"):
                contract.refuse(sender=owner, **options)

        # The stack and memory that ape rebuilds from a vmTrace must be those of the opcode trace.
        replay = provider.make_request("trace_replayTransaction", [receipt.txn_hash, ["vmTrace"]])
        frames = vmtrace.to_trace_frames(vmtrace.from_rpc_response(json.dumps({"result": replay}).encode()))
        steps = provider.make_request("debug_traceTransaction", [receipt.txn_hash, {"enableMemory": True}])["structLogs"]
        for frame, step in zip(frames, steps, strict=True):
            assert (frame.pc, frame.depth, frame.stack) == (step["pc"], step["depth"], [int(word, 16) for word in step["stack"]]), step
            assert frame.memory.hex() == "".join(word[2:] for word in step.get("memory", [])), step


if __name__ == "__main__":
    main()
