name: Network check

# Only by hand: the job contacts public nodes, and its result depends on them.
on:
  workflow_dispatch:
    inputs:
      network:
        description: The public network to check
        type: choice
        options: [sepolia, hoodi, mainnet]
        default: sepolia

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: swift:6.3.1-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The workspace belongs to the runner's user, and the container runs as root.
      - name: Let Git use the workspace
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Build
        run: |
          ./Tools/setup python3=python3
          ./Tools/build
      - name: Check the network
        env:
          NETWORK: ${{ inputs.network }}
        run: ./Tools/check-network "$NETWORK"
