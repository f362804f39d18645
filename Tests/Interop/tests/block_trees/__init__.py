"""Checks that a block's verdict, receipts and state don't depend on how a node came to it."""
