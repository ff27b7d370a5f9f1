#!/bin/sh
# Turns a machine into the switch of a rig, with DNS and two registries that have /srv/webapp as shop:1 and shop:2.
# usage: services.sh USER:PASSWORD
set -e
cd /srv
ip link add lan address 02:00:00:00:00:01 type bridge
ip address add 10.0.0.1/24 dev lan
ip address add 10.0.0.2/24 dev lan
ip link set lan up
rm -f /etc/resolv.conf

mkdir names
printf '10.0.0.1 acme.example.com registry.example.com\n10.0.0.2 private.example.com\n' | tee names/services >>/etc/hosts
systemd-run -u dns -p Type=forking dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts=/srv/names

issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 "$@"; }
issue -out ca.pem -keyout ca-key.pem -subj /CN=rig
issue -out server.pem -keyout server-key.pem -subj /CN=services -CA ca.pem -CAkey ca-key.pem \
	-addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.com'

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

repository=https://registry.example.com/v2/shop
type=application/vnd.docker
call() { curl -fsS --cacert ca.pem --retry 60 --retry-delay 1 --retry-connrefused "$@"; }
digest() { echo "sha256:$(sha256sum <"$1" | cut -d ' ' -f 1)"; }
# Uploads a blob, and prints its descriptor.
# usage: push FILE TYPE
push() {
	call -T "$1" "$(call -X POST -w '%header{location}' $repository/blobs/uploads/)&digest=$(digest "$1")"
	printf '{"mediaType": "%s", "size": %d, "digest": "%s"}' "$type.$2" "$(wc -c <"$1")" "$(digest "$1")"
}
tar -cf layer webapp
gzip -1 --keep layer
layer=$(push layer.gz image.rootfs.diff.tar.gzip)
for tag in 1 2; do
	cat >image <<-END
		{"os": "linux", "architecture": "$(dpkg --print-architecture)",
		"config": {"Entrypoint": ["/webapp"], "Env": ["VERSION=v$tag", "PORT=8080", "WORK=0s"]},
		"rootfs": {"type": "layers", "diff_ids": ["$(digest layer)"]}}
	END
	call -T - -H "Content-Type: $type.distribution.manifest.v2+json" $repository/manifests/$tag <<-END
		{"schemaVersion": 2, "mediaType": "$type.distribution.manifest.v2+json",
		"config": $(push image container.image.v1+json), "layers": [$layer]}
	END
done
