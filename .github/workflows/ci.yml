name: CI

on:
  push:
    branches: [main]
    tags: ["**"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      nightly:
        description: Run the nightly tier
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  test:
    # Keep this job on disposable runners: it runs the code of pull requests in a privileged container.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      NIGHTLY: ${{ github.event_name == 'schedule' || inputs.nightly }}
    container:
      image: swift:6.3.1-bookworm
      # The tests need network namespaces, mounts, nftables and IPv6 loopback, and an init that reaps orphaned processes.
      options: >-
        --privileged --init --shm-size 1g
        --sysctl net.ipv6.conf.all.disable_ipv6=0 --sysctl net.ipv6.conf.lo.disable_ipv6=0
    steps:
      - name: Install system packages
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git iproute2 procps python3 python3-venv
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The nightly tier tests the last release's examples and pages.
          fetch-depth: 0
      # The workspace belongs to the runner's user, and the container runs as root.
      - name: Let Git use the workspace
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Test
        if: env.NIGHTLY != 'true'
        # Below the job's limit, so that the logs of a hung run are uploaded.
        timeout-minutes: 110
        run: .ci/run
      - name: Fetch the conformance tests and go-ethereum's networks
        if: env.NIGHTLY == 'true'
        run: |
          checkout() {
              git clone --quiet --filter=blob:none --no-checkout "https://github.com/ethereum/$1" "$RUNNER_TEMP/$1"
              git -C "$RUNNER_TEMP/$1" sparse-checkout set --no-cone --stdin
              git -C "$RUNNER_TEMP/$1" checkout --quiet "$2"
              git -C "$RUNNER_TEMP/$1" log -1 --format="$1: %H %cs"
          }
          checkout tests 4c87ebbf024a3e9ec842bcce90564f629a3bcd82 <Tools/Conformance/evm-selection
          # These two aren't pinned, so that the tier fails when the specification or a public network changes.
          checkout execution-apis origin/HEAD <<</tests/
          checkout go-ethereum origin/HEAD <<</params/
      - name: Run the nightly tier
        if: env.NIGHTLY == 'true'
        timeout-minutes: 100
        run: |
          ./Tools/setup --quic
          export TEST_STARLING_ETHEREUM_TESTS=$RUNNER_TEMP/tests TEST_STARLING_RPC_TESTS=$RUNNER_TEMP/execution-apis/tests
          export TEST_STARLING_GETH_SOURCE=$RUNNER_TEMP/go-ethereum
          ./Tools/test --nightly
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: test-logs-${{ github.run_attempt }}
          path: .build/test-logs
          include-hidden-files: true
          retention-days: 14

  package:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: swift:6.3.1-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The package's version includes the commit.
      - name: Let Git use the workspace
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install the libraries, including those for QUIC
        run: ./Tools/setup --quic
      - name: Build the Debian package and the archive
        run: ./Tools/package --output dist
      - uses: actions/upload-artifact@v6
        with:
          name: package
          path: dist
          if-no-files-found: error
          compression-level: 0

  image:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the image
        run: |
          # A Git tag may contain characters that an image tag can't.
          image="starling:${GITHUB_REF_NAME//[^A-Za-z0-9_.-]/_}"
          docker build --tag "$image" .
          docker run --rm --network none "$image" --version
          docker save "$image" | gzip >starling-image.tar.gz
      - uses: actions/upload-artifact@v6
        with:
          name: image
          path: starling-image.tar.gz
          if-no-files-found: error
          compression-level: 0
