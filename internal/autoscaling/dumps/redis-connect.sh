set -e
family=redis
! command -v valkey-cli >/dev/null || family=valkey
cli() { $family-cli -p "${port:-6379}" "$@"; }
has() { case $(cli info) in *"$1"*) ;; *) false ;; esac; }
setting() { pair=$(cli config get "$1") && echo "${pair#"$1"?}"; }
fail() { echo "$*" >&2; exit 1; }
tries=0
retry() { tries=$((tries + 1)) && [ $tries != 300 ] || fail "$1"; }
until answer=$(cli ping 2>&1) && [ "${answer%PONG}" != "$answer" ]; do
  [ "${answer#*NOAUTH}" = "$answer" ] || fail "cannot log in: $answer"
  retry "cannot use the server: $answer"
  sleep 0.1
done
