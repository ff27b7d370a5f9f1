# Runs before each script. asctl reads only what say prints, since a login may print anything.
set -eu
umask 022
export LC_ALL=C PATH="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$PATH"
say() { printf '\nas> %s %s\n' "$1" "$(printf %s "${2-}" | base64 | tr -d '\n')"; }
fail() {
	say error "$1"
	exit 1
}
has() { command -v "$1" >/dev/null; }
# The script of an interrupted run may still be at work.
lock() {
	exec 9>/run/as-setup.lock
	flock -n 9 && return
	say note "waiting for an earlier run, which holds /run/as-setup.lock"
	flock 9
}
stage=/etc/as.new
new_binary=/usr/bin/asserver.new
keys=/var/lib/as-engine/.ssh/authorized_keys
installing_docker=/etc/docker/as-installing
daemon_json=/etc/docker/daemon.json
# It has the file as AS has "written" it, and what is to come back, "before", unless that is no file.
daemon_record=/var/lib/as-docker
