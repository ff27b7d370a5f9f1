# Runs before the scripts that read or change the settings of Docker.
# Debian 13 has the engine and its client in separate packages.
engine_info() {
	if has docker; then
		timeout 10 docker -H unix:///var/run/docker.sock info --format '{{json .}}'
	else
		curl -fs -m 10 --unix-socket /var/run/docker.sock http://docker/info
	fi 2>/dev/null || true
}
discard_new() {
	rm -f "$new"
	return 1
}
# Replaces daemon.json in one step by the standard input. A link, the owner and the mode stay.
write_daemon_json() {
	target=$(readlink -f $daemon_json)
	new=$target.as-new
	rm -f "$new"
	if [ -e "$target" ]; then cp -a "$target" "$new" || discard_new || return; fi
	cat >"$new" && sync "$new" && mv "$new" "$target" && return
	discard_new
}
# Puts back what the record has, and deletes that.
restore_daemon_json() {
	if [ -e $daemon_record/before ]; then
		write_daemon_json <$daemon_record/before
		touch -r $daemon_record/before $daemon_json
	else
		rm -f $daemon_json
	fi
	rm -r $daemon_record
}
