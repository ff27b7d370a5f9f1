# Turns the signal into a stop by remote control. A worker that does not answer gets the signal itself.
python=$1 code=$2 node=$3
shift 3
stop() {
  "$python" -c "$code" "$node" as-stop || kill "$worker"
  wait "$worker"
  exit $?
}
"$@" &
worker=$!
trap stop TERM
wait "$worker"
