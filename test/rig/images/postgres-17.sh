# shellcheck shell=sh
# A newer major version than Debian's, from conda-forge.
home=opt/postgres-17
libraries=../packages/usr/lib/$(uname -m)-linux-gnu
mkdir -p "$libraries"
for program in createdb initdb pg_ctl pg_dump pg_dumpall pg_isready postgres psql; do
	copy "$home/bin/$program"
	ldd "/$home/bin/$program" | grep -o "/$home/[^ ]*" | xargs -r ln -sf -t "$libraries"
done
copy --exclude man --exclude doc --exclude locale --exclude terminfo --exclude 'extension/[!p]*' "$home/share" \
	"$home/lib/plpgsql.so" "$home/lib/dict_snowball.so" usr/bin/setpriv usr/bin/locale usr/bin/dash usr/bin/bash
ln -s dash bin/sh
install ../postgres-entrypoint.sh usr/local/bin/docker-entrypoint.sh
user postgres 999
install -d -o 999 -g 999 var/lib/postgresql/data
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
"Env": ["PATH=/usr/local/bin:/usr/bin:/$home/bin", "PGDATA=/var/lib/postgresql/data"],
"ExposedPorts": {"5432/tcp": {}}, "Volumes": {"/var/lib/postgresql/data": {}}}
END
