name: Vulnerabilities

on:
  schedule:
    - cron: "41 5 * * *"
  pull_request:
    paths: [go.mod, go.sum, tools/govulncheck.sh]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: tools/govulncheck.sh
