"""Black-box tests of the Engine API and of syncing. See README.md."""
