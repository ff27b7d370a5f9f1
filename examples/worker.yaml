# Workers for a queue: none while it is empty, and one for each 5 jobs.
#
# The queue is a directory with a file for each job. With `asserver --dev`, and asctl in PATH:
#
#   asctl example worker | asctl apply -f -
#   mkdir -p /tmp/as-jobs && touch /tmp/as-jobs/job-{1..30}
#   while sleep 2; do asctl metric put worker jobs=$(ls /tmp/as-jobs | wc -l); done
#
# A metric source can read the length of a real queue: docs/providers/metric-sources.md.
kind: Configuration
metadata:
  name: worker
spec:
  provider: local
  env:
    QUEUE: /tmp/as-jobs
  command:
    - sh
    - -c
    # A worker protects itself from scale-in before it takes a job. The protection
    # expires, so a worker that hangs does not stay forever.
    - |
      me=$AS_GROUP/instances/$AS_INSTANCE
      while sleep 1; do
        job=$(ls "$QUEUE" 2> /dev/null | shuf -n 1)
        [ -n "$job" ] && asctl instance protect "$me" --for 1m > /dev/null || continue
        if mv "$QUEUE/$job" . 2> /dev/null; then
          sleep 3 # the work
          rm "$job" && echo "$job is done"
        fi
        asctl instance unprotect "$me" > /dev/null
      done
---
kind: Group
metadata:
  name: worker
spec:
  minSize: 0
  maxSize: 10
  configuration:
    name: worker
---
kind: Rule
metadata:
  name: queue
  group: worker
spec:
  load:
    metric:
      name: jobs
    perInstance: 5
    # Short, to be quick to watch. The defaults are 5s, up to 75s, and 300s.
    period: 5s
    scaleInWindow: 10s
    idleAfter: 20s
