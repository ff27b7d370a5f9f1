# Runs after the prelude, before the scripts that install packages.
# A new host often updates itself for minutes. The loop ends with that, or with the connection.
unlocked() {
	until output=$(DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 "$@" 2>&1 </dev/null 9>&-); do
		echo "$output" | grep -q 'Could not get lock\|locked by another' || return 1
		say note "waiting for another program that uses apt or dpkg"
		sleep 3
	done
}
# Behind a firewall that drops packets, the defaults wait for minutes.
apt_get() { unlocked apt-get -q -o Acquire::Retries=1 -o Acquire::http::Timeout=20 "$@"; }
# An unrelated package or source may be broken, so only an installation must succeed.
update_apt() {
	[ -z "${unfetched+set}" ] || return 0
	unlocked dpkg --configure -a || true
	apt_get update || true
	unfetched=$(echo "$output" | grep '^[EW]: ' | head -n 1)
	case $unfetched in *'Failed to fetch'*) say note "apt cannot reach all of its sources, and tries without them" ;; esac
}
# usage: install_packages WHAT [--download-only] PACKAGE...
install_packages() {
	what=$1
	shift
	has apt-get || fail "$what is missing, and there is no apt-get: install it yourself"
	update_apt
	apt_get install -y --no-install-recommends --no-remove "$@" ||
		fail "apt-get cannot install $what: give the host a mirror that it can reach, correct what apt reports, or install it yourself
${unfetched:+$unfetched
}$(echo "$output" | grep -Ev '^($|Reading |Building |Get:|E: Couldn.t find)' | tail -n 5)"
}
