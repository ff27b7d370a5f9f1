#!/bin/sh
# Starts nginx on a build, with the rule that single-page applications need.
set -eu
cat >nginx.conf <<CONF
user root;
pid nginx.pid;
events {}
http {
	include /etc/nginx/mime.types;
	access_log off;
	client_body_temp_path body;
	proxy_temp_path proxy;
	fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi;
	scgi_temp_path scgi;
	server {
		listen $AS_ADDRESS:$PORT;
		root $BUILD/dist;
		try_files \$uri /index.html;
	}
}
CONF
exec nginx -p "$PWD" -c nginx.conf -e stderr -g 'daemon off;'
