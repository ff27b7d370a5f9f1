# shellcheck shell=sh
version=$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -n | tail -n 1)
home=usr/lib/postgresql/$version
for program in createdb initdb pg_ctl pg_dump pg_dumpall pg_isready postgres psql; do copy "$home/bin/$program"; done
copy --exclude man --exclude 'extension/[!p]*' "usr/share/postgresql/$version" usr/share/zoneinfo/UTC \
	"$home/lib/plpgsql.so" "$home/lib/dict_snowball.so" usr/bin/setpriv usr/bin/locale usr/bin/dash usr/bin/bash
ln -s dash bin/sh
user postgres 999
install -d -o 999 -g 999 var/lib/postgresql/data run/postgresql
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
"Env": ["PATH=/usr/local/bin:/usr/bin:/$home/bin", "PGDATA=/var/lib/postgresql/data"],
"ExposedPorts": {"5432/tcp": {}}, "Volumes": {"/var/lib/postgresql/data": {}}}
END
