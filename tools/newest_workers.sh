#!/bin/sh
# Runs a command with AS_TEST_WORKERS set to a directory that has RQ, Celery and Sidekiq of Debian's testing release,
# and the Python and Ruby of conda-forge for them. They are below /opt/as-newest. Remove workers there to get newer ones.
# usage: tools/newest_workers.sh COMMAND...
set -eu

root=${NEWEST_PREFIX:-/opt/as-newest}/workers

# usage: write_program NAME INTERPRETER CODE
write_program() {
	printf '#!%s\n%s\n' "$root/bin/$2" "$3" >"$root/bin/$1"
	chmod +x "$root/bin/$1"
}

unpack() {
	if ! command -v micromamba >/dev/null; then
		echo "the newest Python and Ruby come from conda-forge: install micromamba" >&2
		exit 1
	fi
	micromamba create -y -q -p "$root" --override-channels -c conda-forge python=3.14 ruby=4.0
	"$(dirname "$0")/unpack_testing.sh" "$root/debian" python3-rq python3-croniter python3-dateutil python3-redis python3-click \
		python3-celery python3-kombu python3-amqp python3-billiard python3-vine python3-tzlocal python3-packaging \
		python3-click-didyoumean python3-click-repl python3-prompt-toolkit python3-wcwidth \
		ruby-sidekiq ruby-redis-client ruby-connection-pool
	echo "$root/debian/usr/lib/python3/dist-packages" >"$root/lib/python3.14/site-packages/debian.pth"
	gems=$root/debian/usr/share/rubygems-integration/all/gems
	write_program rq python3 'from rq.cli import main; main()'
	write_program celery python3 'from celery.__main__ import main; main()'
	write_program sidekiq ruby "\$:.unshift(*Dir['$gems/*/lib']); load Dir['$gems/sidekiq-*/bin/sidekiq'].first"
	touch "$root/complete"
}

[ -e "$root/complete" ] || unpack
"$root/bin/rq" --version
"$root/bin/celery" --version
"$root/bin/sidekiq" --version
AS_TEST_WORKERS=$root/bin exec "$@"
