# shellcheck shell=sh
cp "$(command -v haproxy)" usr/local/sbin
user haproxy 99
install -d usr/local/etc/haproxy
install -d -o 99 -g 99 var/lib/haproxy
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"],
"Env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
"User": "haproxy", "WorkingDir": "/var/lib/haproxy", "StopSignal": "SIGUSR1"}
END
