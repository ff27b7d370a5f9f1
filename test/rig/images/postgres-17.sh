# shellcheck shell=sh
# A newer major version than Debian's, from conda-forge.
home=opt/postgres-17
copy_conda postgres-17 createdb initdb pg_ctl pg_dump pg_dumpall pg_isready postgres psql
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
