"""A reference model of a proof-of-stake chain. It builds blocks without a node, so it is an independent oracle."""
