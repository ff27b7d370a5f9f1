#!/bin/sh
# Builds and pushes a stand-in for PostgreSQL's official image with ssh, from the files of this machine's Debian packages.
set -eu
cd "$(dirname "$0")"
systemctl start docker
chmod +x docker-entrypoint.sh

version=$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -n | tail -n 1)
home=/usr/lib/postgresql/$version
programs="/bin/sh /bin/bash $(for p in chmod chown date grep id locale setpriv ssh; do echo /usr/bin/$p; done)
	$(for p in createdb initdb pg_dump pg_isready pg_restore postgres psql; do echo "$home/bin/$p"; done)
	$home/lib/plpgsql.so $home/lib/dict_snowball.so"
mkdir -p empty/var/lib/postgresql/data empty/var/run/postgresql
mkdir -m 1777 empty/tmp
# shellcheck disable=SC2086 # these are several words
{
	libraries=$(ldd $programs | grep -o '/[^ ]* (' | tr -d '(' | sort -u)
	tar -ch --exclude man --exclude 'extension/[!p]*' $programs $libraries "/usr/share/postgresql/$version" \
		/etc/passwd /etc/group /usr/share/zoneinfo/UTC -C empty tmp var | docker import - base
}
docker build -q -t registry.example.com/postgres:17 -f - . <<END
FROM base
COPY docker-entrypoint.sh /usr/local/bin/
ENV PATH=/usr/local/bin:/usr/bin:/bin:$home/bin PGDATA=/var/lib/postgresql/data
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]
END
docker push -q registry.example.com/postgres:17
