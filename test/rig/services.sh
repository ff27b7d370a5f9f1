#!/bin/sh
# Starts DNS and two registries on an interface of a machine.
# Inside the rig, the first registry also has the name under which Docker looks for official images.
# usage: services.sh USER:PASSWORD INTERFACE
set -e
cd /srv
ip address add 10.0.0.1/24 dev "$2"
ip address add 10.0.0.2/24 dev "$2"
ip link set "$2" up
rm -f /etc/resolv.conf

mkdir names
official=registry-1.docker.io
printf '10.0.0.1 acme.example.com registry.example.com %s\n10.0.0.2 private.example.com\n' $official |
	tee names/services >>/etc/hosts
# dnsmasq forks twice. If systemd took the first child for the main process, it would stop the unit at that one's exit.
systemd-run -u dns -p Type=forking -p GuessMainPID=no \
	dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts=/srv/names

issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 "$@"; }
issue -out ca.pem -keyout ca-key.pem -subj /CN=rig
issue -out server.pem -keyout server-key.pem -subj /CN=services -CA ca.pem -CAkey ca-key.pem \
	-addext basicConstraints=CA:FALSE -addext "subjectAltName=DNS:*.example.com,DNS:$official"

# usage: serve UNIT ADDRESS [SETTINGS]
serve() {
	cat >"$1.yml" <<-END
		version: 0.1
		storage: {filesystem: {rootdirectory: /srv/images}}
		http: {addr: "$2:443", tls: {certificate: /srv/server.pem, key: /srv/server-key.pem}}
		${3:-}
	END
	systemd-run -u "$1" docker-registry serve "/srv/$1.yml"
}
perl -e 'print "$ARGV[0]:", crypt($ARGV[1], q($2b$04$) . "." x 22), "\n"' "${1%%:*}" "${1#*:}" >htpasswd # bcrypt
serve registry 10.0.0.1
serve private 10.0.0.2 'auth: {htpasswd: {realm: rig, path: /srv/htpasswd}}'
