# Stands in for an ephemeral act_runner: it registers, takes one job, and reports its success once the test lets it.
# SIGTERM ends its polling, but not its job.
trap 'signaled=1' TERM
call() {
	/busybox wget -qO- --header 'Content-Type: application/json' --header "x-runner-uuid: $uuid" --header "x-runner-token: $token" \
		--post-data "$2" "$GITEA_INSTANCE_URL/api/actions/runner.v1.RunnerService/$1"
}
field() { /busybox grep -o "\"$1\": *\"[^\"]*" | /busybox sed 's/.*"//;q'; }

runner=$(call Register '{"name": "'"$GITEA_RUNNER_NAME"'", "ephemeral": true, "labels": ["'"${GITEA_RUNNER_LABELS%:*}"'"],
	"token": "'"$GITEA_RUNNER_REGISTRATION_TOKEN"'"}')
uuid=$(echo "$runner" | field uuid)
token=$(echo "$runner" | field token)
while [ -z "$task" ]; do
	/busybox sleep 1
	[ -z "$signaled" ] || exit 0
	task=$(call FetchTask '{}' | field id)
done
/busybox wget -qO- "$GATE"
call UpdateTask '{"state": {"id": "'"$task"'", "result": "RESULT_SUCCESS"}}'
