name: Tools
description: Installs Go and micromamba. The scripts of the project install everything else.
runs:
  using: composite
  steps:
    # In a container, the checkout belongs to another user than root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: sh
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27" # go.mod would select the first patch release, without the later security fixes
        check-latest: true
        cache: false # the jobs compile with different flags, but would share one entry
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
        generate-run-shell: false
