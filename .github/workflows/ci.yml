name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    uses: ./.github/workflows/parts.yml
    with:
      list: (.ci/run --list && echo race) # a part of soak that each change needs
      run: .ci/run "$NAME"
