# Accepts connections to ports until standard input ends, so that a closed port differs from an unused one.
lock
listeners=
trap 'kill $listeners; wait' EXIT
trap 'exit 1' PIPE HUP
for port in $ports; do
	systemd-socket-activate -l "$port" -a true >/dev/null 2>&1 9>&- &
	listeners="$listeners $!"
	until [ -n "$(ss -Hltn "sport = :$port")" ]; do
		kill -0 $! || fail "systemd-socket-activate cannot listen on port $port"
		sleep 0.05
	done
done
say note listening
timeout 60 cat >/dev/null
