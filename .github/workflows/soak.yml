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
      # Nobody commits the table here, so the number of the run brings the next cases.
      # The name keeps apart the seeds of parts with the same tests, such as month and month-2.
      run: make soak PART="$NAME" SOAK_SEED=$((10000 + GITHUB_RUN_NUMBER + $(echo "$NAME" | cksum | cut -c1-5)))
