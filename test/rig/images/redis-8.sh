# shellcheck shell=sh
# Redis 8 from conda-forge. Like the official image, it declares no VOLUME.
copy_conda redis-8 redis-server redis-cli
copy usr/bin/setpriv
install ../redis-entrypoint.sh usr/local/bin/docker-entrypoint.sh
user redis 999
install -d -o 999 -g 999 data
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["redis-server"], "Env": ["PATH=/usr/local/bin:/usr/bin:/opt/redis-8/bin"],
"WorkingDir": "/data", "ExposedPorts": {"6379/tcp": {}}}
END
