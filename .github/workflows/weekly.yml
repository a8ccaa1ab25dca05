# Checks that are too slow, or too dependent on other servers, for every commit.
name: weekly
on:
  schedule:
    - cron: "23 4 * * 1"
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash # with pipefail
jobs:
  sanitizers:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      TESTS: core_test config_test media_test nn_test frame_ops_test flow_test metrics_test
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/setup --no-build
      - run: cmake --preset asan
      - run: xargs cmake --build --preset asan --parallel "$(scripts/lib/build_jobs)" --target <<< "$TESTS"
      - run: ctest --preset asan --parallel 2 --no-tests=error -R "^(${TESTS// /|})\."
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      OASIS_LINT_SECONDS: 3600
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # scripts/lint compares with an earlier release
          persist-credentials: false
      - run: scripts/setup --tests
      - run: scripts/lint --all
  downloads:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/setup oasis-infer oasis-models
      - name: Download each entry below 100 MB, and upscale the sample with each model
        run: |
          build/bin/oasis-models list --json |
            jq -r '.[] | select(.download_bytes > 0 and .download_bytes < 100e6) | "\(.name) \(.upscales)"' > entries.txt
          test -s entries.txt
          check() {
            build/bin/oasis-models get "$1" || return
            [ "$2" = false ] || build/bin/oasis-infer samples/sample.mp4 "$1.mp4" --model "$1" --offline
          }
          status=0
          while read -r -u 3 name upscales; do
            check "$name" "$upscales" || { echo "::error::$name failed"; status=1; }
          done 3< entries.txt
          exit "$status"
