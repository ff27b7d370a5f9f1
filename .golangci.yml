# tools/lint.sh reports these findings in new files only, and adds govet for all files.
version: "2"

run:
  allow-serial-runners: true

linters:
  default: none
  enable:
    - errcheck
    - errorlint
    - exhaustive
    - funlen
    - gocognit
    - ineffassign
    - lll
    - nilerr
    - rowserrcheck
    - staticcheck
    - unused
  settings:
    exhaustive:
      default-signifies-exhaustive: true
      # Only Step and InstanceState are checked. RE2 has no negation, so this matches other initials, other lengths
      # and the nested enums of the API.
      ignore-types:
        - '\.([^IS]\w*|\w{1,3}|\w{5,12}|\w{14,}|\w*_\w*)$'
    funlen:
      lines: 70
      statements: -1
    gocognit:
      min-complexity: 30
    lll:
      line-length: 140
    staticcheck:
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022] # the default, without quick fixes
  exclusions:
    generated: strict
    presets: [std-error-handling] # Close, Flush, Remove and Print
    rules:
      - path: _test\.go$
        linters: [errcheck, funlen, gocognit, lll]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
