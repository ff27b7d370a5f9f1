# Stops the scheduler before the worker. An idle RQ loses a task that arrives while it waits for its scheduler.
is_scheduler() { read -r stat <"$1/stat" && set -- ${stat##*) } && [ "$1" != Z ] && [ "$2 $3" = "$worker $group" ]; } 2>/dev/null
stop() {
  read -r stat <"/proc/$worker/stat" && set -- ${stat##*) } && group=$3
  for p in /proc/[0-9]*; do
    is_scheduler "$p" && sleep 1 && is_scheduler "$p" && kill "${p#/proc/}"
    for _ in 1 2 3 4 5; do is_scheduler "$p" && sleep 1; done
  done
  kill "$worker"
  wait "$worker"
  exit $?
}
"$@" &
worker=$!
trap stop TERM
wait "$worker"
