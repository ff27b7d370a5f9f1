# shellcheck shell=sh
# Valkey 9 from conda-forge. Like the official image, it declares no VOLUME.
copy_conda valkey-server valkey-server valkey-cli redis-cli
copy usr/bin/setpriv
sed s/redis/valkey/g ../redis-entrypoint.sh | install /dev/stdin usr/local/bin/docker-entrypoint.sh
user valkey 999
install -d -o 999 -g 999 data
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["valkey-server"], "Env": ["PATH=/usr/local/bin:/usr/bin:/opt/valkey-server/bin"],
"WorkingDir": "/data", "ExposedPorts": {"6379/tcp": {}}}
END
