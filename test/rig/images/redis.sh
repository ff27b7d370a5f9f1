# shellcheck shell=sh
# Redis 7, whose image still declares a VOLUME.
copy usr/bin/redis-server usr/bin/redis-cli usr/bin/setpriv
user redis 999
install -d -o 999 -g 999 data
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["redis-server"], "Env": ["PATH=/usr/local/bin:/usr/bin"],
"WorkingDir": "/data", "ExposedPorts": {"6379/tcp": {}}, "Volumes": {"/data": {}}}
END
