#!/bin/sh -e
# As in the official image, an empty directory gets the users and the database of the variables MARIADB_*, and what the
# init scripts create. Meanwhile a temporary server listens only on its socket.
[ "${1#-}" = "$1" ] || set -- mariadbd "$@"
[ "$1" = mariadbd ] || exec "$@"
chown -R mysql /var/lib/mysql
if [ ! -d /var/lib/mysql/mysql ]; then
	password=${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}
	[ -z "$MARIADB_ROOT_PASSWORD_FILE" ] || password=$(cat "$MARIADB_ROOT_PASSWORD_FILE")
	[ -n "$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD" ] || : "${password:?a new database needs a password}"
	mariadb-install-db --skip-test-db --auth-root-authentication-method=normal
	"$@" --skip-networking &
	until mariadb-admin --silent ping; do
		kill -0 $!
		sleep 0.1
	done
	mariadb <<-END
		ALTER USER root@localhost IDENTIFIED BY '$password';
		CREATE DATABASE $MARIADB_DATABASE;
		GRANT ALL ON $MARIADB_DATABASE.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
	END
	for script in /docker-entrypoint-initdb.d/*.sql; do
		[ ! -e "$script" ] || MYSQL_PWD=$password mariadb "$MARIADB_DATABASE" <"$script"
	done
	kill $!
	wait $!
fi
exec "$@"
