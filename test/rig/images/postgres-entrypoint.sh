#!/bin/sh -e
# As in the official image, an empty PGDATA gets the user and the database of the variables POSTGRES_*. Meanwhile a
# temporary server listens only on its socket.
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
	chown -R postgres "$PGDATA"
	chmod 700 "$PGDATA"
	exec /usr/bin/setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
	user=${POSTGRES_USER:-postgres}
	database=${POSTGRES_DB:-$user}
	echo "${POSTGRES_PASSWORD:?a new database needs a password}" >/tmp/password
	initdb --username "$user" --pwfile /tmp/password --encoding UTF8 --auth-local trust --auth-host trust
	rm /tmp/password
	echo host all all all scram-sha-256 >>"$PGDATA/pg_hba.conf"
	echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
	pg_ctl --options "-c listen_addresses=''" --wait start
	[ "$database" = postgres ] || createdb --username "$user" "$database"
	pg_ctl --mode fast --wait stop
fi
exec "$@"
