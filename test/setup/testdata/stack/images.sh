#!/bin/sh
# Builds and pushes shop:1 to shop:3, from the files of this machine's Debian packages.
set -eu
cd "$(dirname "$0")"
systemctl start docker
chmod +x app/manage.py

python=$(readlink -f /usr/bin/python3)
programs="/usr/bin/python3 $(for p in sh env gunicorn rq redis-cli; do echo /usr/bin/$p; done)"
modules=$(
	echo "/usr/lib/${python##*/}"
	for name in asgiref async_timeout click django gunicorn packaging pkg_resources psycopg2 pytz redis rq sqlparse; do
		find /usr/lib/python3/dist-packages -maxdepth 1 -name $name -o -name "$name-*"
	done
)
# shellcheck disable=SC2046,SC2086 # these are several words
{
	libraries=$(ldd $programs $(find $modules -name '*.so') 2>/dev/null | grep -o '/[^ ]* (' | tr -d '(' | sort -u)
	mkdir -p empty/tmp
	tar -ch --exclude '*.po' --exclude '*/locale/[!e_]*' --exclude 'config-3*' --exclude '/usr/lib/python3.*/test' \
		--exclude '*/django/contrib/[!s_]*' $programs $modules $libraries /etc/passwd /etc/group \
		/usr/share/zoneinfo/UTC /usr/share/zoneinfo/*.* -C empty tmp | docker import - base
}

# usage: push IMAGE INSTRUCTION...
push() {
	image=registry.example.com/$1
	shift
	printf '%s\n' "$@" | docker build -q -t "$image" -f - .
	docker push -q "$image"
}
push shop:1 'FROM base' 'COPY app /app' 'WORKDIR /app' 'ENV VERSION=1 DATABASE_URL=unset RQ_REDIS_URL=redis://unset' \
	'CMD ["gunicorn", "--bind", ":8080", "shop.wsgi"]'
for n in 2 3; do
	push shop:$n "FROM registry.example.com/shop:$((n - 1))" "COPY 000${n}_*.py shop/migrations/" "ENV VERSION=$n"
done
systemctl stop docker.socket docker
