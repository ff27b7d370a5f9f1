name: Bug report
description: AS does something wrong, or something other than its manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        This report is public, so remove passwords, tokens and the URLs of webhooks from what you paste.
        Report a vulnerability [privately](https://github.com/asctl/as/security/advisories/new).
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can we reproduce it?
      description: Give the commands, and the smallest manifest or Compose file that shows it.
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: Paste the output of `asctl version`. Name the hosts' distribution, architecture, engine and cloud.
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: What does AS report?
      description: >
        Paste the output of `asctl doctor -A` and `asctl explain group NAME`,
        and the leader's log from that time (`journalctl -u asserver`).
      render: text
