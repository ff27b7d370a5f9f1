#!/bin/sh -e
# As in the official image, an empty volume gets a copy of WordPress, which reads the variables WORDPRESS_DB_*.
if [ "$1" = apache2 ] && [ ! -e index.php ]; then
	cp -a /usr/src/wordpress/. .
	chown -R www-data:www-data .
fi
exec "$@"
