#!/bin/sh
# Starts PHP-FPM and nginx in a container, with Debian's settings and one site.
set -eu
mkdir -p /run/php /var/log/nginx /var/lib/nginx
rm -f /etc/nginx/sites-enabled/*
/usr/sbin/php-fpm[0-9]*
cat >/etc/nginx/sites-enabled/app <<SITE
server {
	listen $PORT;
	location / {
		include fastcgi_params;
		fastcgi_param SCRIPT_FILENAME $APP/php/index.php;
		fastcgi_param AS_INSTANCE $AS_INSTANCE;
		fastcgi_param DATABASE_HOST $DATABASE_HOST;
		fastcgi_param DATABASE_PORT $DATABASE_PORT;
		fastcgi_pass unix:$(echo /run/php/php[0-9]*-fpm.sock);
	}
}
SITE
exec /usr/sbin/nginx -g 'daemon off;'
