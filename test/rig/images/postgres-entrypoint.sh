#!/bin/sh -e
# As in the official image, an empty PGDATA gets the user and the database of the variables POSTGRES_*, and what the
# init scripts create. Meanwhile a temporary server listens only on its socket.
[ "${1#-}" = "$1" ] || set -- postgres "$@"
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
	mkdir -p "$PGDATA"
	chown -R postgres "$PGDATA"
	chmod 700 "$PGDATA"
	exec /usr/bin/setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
	user=${POSTGRES_USER:-postgres}
	database=${POSTGRES_DB:-$user}
	[ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
	export PGPASSWORD="${POSTGRES_PASSWORD:?a new database needs a password}"
	printf '%s\n' "$PGPASSWORD" >/tmp/password
	# shellcheck disable=SC2086 # these are several words
	initdb --username "$user" --pwfile /tmp/password --encoding UTF8 --auth trust $POSTGRES_INITDB_ARGS
	rm /tmp/password
	echo host all all all scram-sha-256 >>"$PGDATA/pg_hba.conf"
	echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
	pg_ctl --options "-c listen_addresses=''" --wait start
	[ "$database" = postgres ] || createdb --username "$user" "$database"
	for script in /docker-entrypoint-initdb.d/*.sql; do
		[ ! -e "$script" ] || psql -v ON_ERROR_STOP=1 --username "$user" --file "$script" "$database"
	done
	pg_ctl --mode fast --wait stop
fi
exec "$@"
