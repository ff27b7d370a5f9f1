name: Soak

on:
  schedule:
    - cron: "23 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    uses: ./.github/workflows/parts.yml
    with:
      list: make -s soak-parts
      run: make soak PART="$NAME"
