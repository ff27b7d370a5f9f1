# shellcheck shell=sh
# It also has what the Dockerfile of a Django project installs: Django, Gunicorn, RQ, psycopg2 and netcat.
python=$(readlink -f /usr/bin/python3)
copy --exclude 'config-3*' --exclude 'python3.*/test' "usr/lib/${python##*/}" usr/bin/python3 usr/bin/gunicorn usr/bin/rq \
	usr/share/zoneinfo/UTC usr/share/zoneinfo/tzdata.zi usr/share/zoneinfo/zone1970.tab usr/share/zoneinfo/iso3166.tab \
	usr/bin/dash
for name in asgiref async_timeout click django gunicorn packaging pkg_resources psycopg2 pytz redis rq sqlparse; do
	for module in $(cd / && find usr/lib/python3/dist-packages -maxdepth 1 -name $name -o -name "$name-*"); do
		copy --exclude '*.po' --exclude '*/locale/[!e_]*' --exclude '*/django/contrib/[!s_]*' "$module"
	done
done
ln -s python3 bin/python
ln -s dash bin/sh # that of BusyBox would prefer its own nc, which lacks -z
download netcat-openbsd
cp "$(find ../packages -name nc.openbsd)" bin/nc
settings <<END
{"Cmd": ["python3"], "Env": ["PATH=/usr/local/bin:/usr/bin"]}
END
