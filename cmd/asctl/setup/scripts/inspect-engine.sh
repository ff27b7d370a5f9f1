# Reports how Docker is configured. It says each fact in every run, since they change.
# wake: not empty if the question may start an engine of which only the socket listens.
lock
unit() { TZ=UTC systemctl show -p "$1" --value docker; }
if [ -n "$wake" ] || [ "$(unit MainPID)" != 0 ] || [ "$(unit LoadState)" != loaded ]; then
	say engine-asked yes
	say engine-info "$(engine_info)"
else
	say engine-asked
	say engine-info
fi
pid=$(unit MainPID)
say engine-pid "$pid"
# The flags of the next start count, too: dockerd does not start if a flag and the file set the same.
say engine-flags "$(
	[ "$pid" = 0 ] || tr '\0' ' ' <"/proc/$pid/cmdline"
	{
		systemctl cat docker || true
		unit EnvironmentFiles | while read -r file _; do cat "$file" || true; done
	} 2>/dev/null | grep -v '^[[:space:]]*[#;]' || true
)"

state=missing content= is_newer= is_ours=
if [ -f $daemon_json ]; then
	state=writable
	[ -w $daemon_json ] || state=read-only
	content=$(base64 $daemon_json)
	# Unlike the time of modification, this one also shows a file that was moved here.
	changed=$({ stat -c %Z $daemon_json; stat -L -c %Z $daemon_json; } | sort -n | tail -n 1)
	if [ "$pid" != 0 ] && [ "$changed" -gt "$(date -d "$(unit ExecMainStartTimestamp)" +%s)" ]; then is_newer=yes; fi
	if cmp -s $daemon_record/written $daemon_json; then is_ours=yes; fi
elif [ -e $daemon_json ] || [ -L $daemon_json ]; then
	state=no-file
fi
say daemon-json $state
say daemon-json-content "$content"
say daemon-json-newer "$is_newer"
say daemon-json-ours "$is_ours"
say daemon-json-recorded "$(ls $daemon_record/written 2>/dev/null)"
