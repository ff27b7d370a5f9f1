# Tells the leader how cloud-init has ended. The argument is the command that blocks the metadata service.
sh -c "$1"
result=as.proof=$proof
status=$(cloud-init status --wait --long 2>&1) || [ $? = 2 ] || # 2: it has only warned
	result="as.failure=$(echo "$status" | sed '1,/^detail:/{/^detail: ./!d}' | head -c 400)"
# The image may have had Docker. It gets live-restore unless somebody has configured it in a way that could conflict.
flags=$(systemctl cat docker; cat /etc/default/docker /etc/sysconfig/docker 2>/dev/null || true)
if [ ! -e $daemon_json ] && [ ! -L $daemon_json ] && ! echo "$flags" | grep -Eq '^[^#]*--(live-restore|config-file)' &&
	[ "$(docker info -f '{{.Swarm.LocalNodeState}}')" = inactive ]; then
	{ mkdir -p /etc/docker && echo '{"live-restore": true}' >$daemon_json && systemctl reload docker; } || true
fi
# The image may be a snapshot of another host.
for label in as.instance as.relay; do docker ps -aq --filter label=$label | xargs -r docker rm -fv; done
docker rm -f as-private-ports 2>/dev/null || true
nft delete table inet as_private_ports 2>/dev/null || true
for label in as.ledger as.host; do docker volume ls -q --filter label=$label | xargs -r docker volume rm; done
# "docker volume prune" spares a volume that has options.
docker volume create -o type=tmpfs -o device=tmpfs --label "as.host=$instance" --label "$result" as-join
echo "$instance" >/var/lib/as-engine/joined
sync /var/lib/as-engine/joined
