"""The test cases, one module for each topic."""
