# shellcheck shell=sh
copy usr/sbin/mariadbd usr/bin/mariadb usr/bin/mariadb-admin usr/bin/mariadb-install-db usr/bin/my_print_defaults \
	usr/bin/resolveip usr/bin/dash usr/bin/bash usr/bin/mariadb-dump
for directory in usr/share/mysql usr/share/mariadb; do
	[ ! -d /$directory ] || copy $directory
done
ln -s dash bin/sh
user mysql 999
install -d -o 999 -g 999 var/lib/mysql run/mysqld
printf '[mariadbd]\nuser=mysql\ndatadir=/var/lib/mysql\nskip-name-resolve\ninnodb-log-file-size=8M\n' >etc/my.cnf
cat >usr/local/bin/healthcheck.sh <<'END'
#!/bin/sh
exec mariadb-admin --protocol tcp ping
END
chmod +x usr/local/bin/healthcheck.sh
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["mariadbd"], "Env": ["PATH=/usr/local/bin:/usr/sbin:/usr/bin"],
"ExposedPorts": {"3306/tcp": {}}, "Volumes": {"/var/lib/mysql": {}}}
END
