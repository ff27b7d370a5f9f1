# Undoes what AS has changed in daemon.json. content: what a file that was edited since is to have, or nothing.
lock
if cmp -s $daemon_record/written $daemon_json; then
	restore_daemon_json
elif [ -n "$content" ]; then
	printf %s "$content" | write_daemon_json
fi
rm -rf $daemon_record
