version: 2
updates:
  # test/dialects requires the main module, so both change in one pull request.
  - package-ecosystem: gomod
    directories: [/, /test/dialects]
    schedule:
      interval: weekly
    groups:
      raft: # go.mod says why these belong together
        patterns: ["github.com/hashicorp/raft*", "*/go-metrics", go.etcd.io/bbolt]
      go:
        patterns: ["*"]

  # The console's bundle is committed: run "make console" on the branch of such an update.
  - package-ecosystem: npm
    directory: /console
    schedule:
      interval: monthly
    groups:
      console:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/tools]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
