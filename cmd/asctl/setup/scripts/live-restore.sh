# Turns on live-restore, or leaves the file as it was. content: the new daemon.json. reload: not empty if it is off.
lock
if ! cmp -s $daemon_record/written $daemon_json; then # otherwise an interrupted run has come this far
	mkdir -p /etc/docker
	rm -rf $daemon_record
	mkdir -m 700 $daemon_record
	[ ! -e $daemon_json ] || cp -pL $daemon_json $daemon_record/before
	printf %s "$content" >$daemon_record/written
	sync $daemon_record/*
	if ! printf %s "$content" | write_daemon_json; then
		rm -r $daemon_record
		say live-restore-failure "$daemon_json cannot be replaced"
		exit
	fi
fi
[ -n "$reload" ] || exit 0

# The engine reloads some time after the signal, and only logs its errors.
start=$(date +%s)
if refusal=$(systemctl reload docker 2>&1); then
	while [ "$(date +%s)" -lt $((start + 15)) ]; do
		if engine_info | grep -q '"LiveRestoreEnabled": *true'; then exit; fi
		sleep 0.2
	done
	refusal=$(journalctl -q -o cat -u docker --since "@$start" | grep -i error | tail -n 1)
fi
restore_daemon_json
say live-restore-failure "a reload did not turn it on${refusal:+ ($refusal)}"
