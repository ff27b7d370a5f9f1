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
# A new host often updates itself for minutes. The loop ends with that, or with the connection.
unlocked() {
	until output=$(DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 "$@" 2>&1 </dev/null 9>&-); do
		echo "$output" | grep -q 'Could not get lock\|locked by another' || return 1
		say note "waiting for another program that uses apt or dpkg"
		sleep 3
	done
}
# An unrelated package or source may be broken, so only an installation must succeed.
update_apt() {
	[ -z "${unfetched+set}" ] || return 0
	unlocked dpkg --configure -a || true
	unlocked apt-get update -q || true
	unfetched=$(echo "$output" | grep '^[EW]: ' | head -n 3)
}
# usage: install_packages WHAT [--download-only] PACKAGE...
install_packages() {
	what=$1
	shift
	has apt-get || fail "$what is missing, and there is no apt-get: install it yourself"
	update_apt
	unlocked apt-get install -y -q --no-install-recommends --no-remove "$@" ||
		fail "apt-get cannot install $what: give the host a mirror that it can reach, correct what apt reports, or install it yourself
$(printf '%s\n' "$unfetched" "$output" | grep -v '^$\|^Reading \|^Building ' | tail -n 6)"
}
stage=/etc/as.new
new_binary=/usr/bin/asserver.new
keys=/var/lib/as-engine/.ssh/authorized_keys
installing_docker=/etc/docker/as-installing
daemon_json=/etc/docker/daemon.json
# It has the file as AS has "written" it, and what is to come back, "before", unless that is no file.
daemon_record=/var/lib/as-docker
