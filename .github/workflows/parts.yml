# Runs each part of CI or soak as a job of its own.
name: Parts

on:
  workflow_call:
    inputs:
      list:
        description: The command that prints the names of the parts, one on a line.
        type: string
        required: true
      run:
        description: The command that runs the part named in the environment variable NAME.
        type: string
        required: true

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - id: list
        run: ${{ inputs.list }} | jq -Rnr '"parts=\([inputs])"' >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm # tools/install.sh knows the packages of Debian 12
      # Tests create namespaces, cgroups and loop devices, and leave orphans for an init to reap.
      options: --privileged --cgroupns=host --init --shm-size=2g
      volumes:
        - /tmp # the engines of tests keep their layers there, which cannot lie on the container's overlay
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # tests and lint compare with earlier releases
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: ${{ inputs.run }}
        env:
          NAME: ${{ matrix.part }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.part }}-${{ github.run_attempt }}
          path: var/
          retention-days: 14
