# shellcheck shell=sh
# PostgreSQL 18 with pgvector, from conda-forge. From that version on, the data lies below the VOLUME.
home=opt/pgvector
copy_conda pgvector createdb initdb pg_ctl pg_dump pg_dumpall pg_isready postgres psql
copy --exclude man --exclude doc --exclude locale --exclude terminfo --exclude 'extension/[!pv]*' "$home/share" \
	"$home/lib/vector.so" "$home/lib/plpgsql.so" "$home/lib/dict_snowball.so" usr/bin/setpriv usr/bin/locale usr/bin/dash usr/bin/bash
ln -s dash bin/sh
install ../postgres-entrypoint.sh usr/local/bin/docker-entrypoint.sh
user postgres 999
install -d -o 999 -g 999 var/lib/postgresql
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
"Env": ["PATH=/usr/local/bin:/usr/bin:/$home/bin", "PGDATA=/var/lib/postgresql/18/docker"],
"ExposedPorts": {"5432/tcp": {}}, "Volumes": {"/var/lib/postgresql": {}}}
END
