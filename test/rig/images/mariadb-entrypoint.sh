#!/bin/sh -e
# As in the official image, an empty directory gets the users and the database of the variables MARIADB_*.
[ "${1#-}" = "$1" ] || set -- mariadbd "$@"
[ "$1" = mariadbd ] || exec "$@"
chown -R mysql /var/lib/mysql
if [ ! -d /var/lib/mysql/mysql ]; then
	: "${MARIADB_ROOT_PASSWORD:?a new database needs a password}"
	mariadb-install-db --skip-test-db --auth-root-authentication-method=normal
	mariadbd --bootstrap <<-END
		FLUSH PRIVILEGES;
		ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
		CREATE DATABASE $MARIADB_DATABASE;
		GRANT ALL ON $MARIADB_DATABASE.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
	END
fi
exec "$@"
