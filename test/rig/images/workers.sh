# shellcheck shell=sh
# Python with RQ and Celery, and Ruby with Sidekiq. It has dash as sh, as Debian's slim images do.
python=$(readlink -f /usr/bin/python3)
copy --exclude 'config-3*' --exclude 'python3.*/test' "usr/lib/${python##*/}" usr/bin/python3 usr/bin/dash \
	usr/share/zoneinfo/UTC usr/share/zoneinfo/tzdata.zi usr/share/zoneinfo/zone1970.tab usr/share/zoneinfo/iso3166.tab
for name in amqp async_timeout billiard celery click dateutil kombu packaging pkg_resources prompt_toolkit pytz redis rq six vine wcwidth; do
	for module in $(cd / && find usr/lib/python3/dist-packages -maxdepth 1 -name "$name*"); do
		copy "$module"
	done
done
printf '#!/usr/bin/python3\nfrom rq.cli import main\nmain()\n' >bin/rq
printf '#!/usr/bin/python3\nfrom celery.__main__ import main\nmain()\n' >bin/celery
chmod +x bin/rq bin/celery
copy --exclude rdoc usr/bin/ruby usr/bin/sidekiq usr/lib/ruby "usr/lib/$(uname -m)-linux-gnu/ruby" usr/share/rubygems-integration/all
test -x usr/bin/sidekiq # copy skips what this computer lacks, and the cache would keep such an image
ln -s dash bin/sh
settings <<END
{"Env": ["PATH=/usr/local/bin:/usr/bin"], "WorkingDir": "/app"}
END
