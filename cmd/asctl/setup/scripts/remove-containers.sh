# Removes the containers, each after its own time to stop, and then the volumes in records.
# No volume goes with its container: an unnamed one may have the data of an exclusive group.
lock
export DOCKER_HOST=unix:///var/run/docker.sock
echo "$containers" | xargs -r docker stop >/dev/null 2>&1 || true # what does not stop is killed
for container in $containers; do
	docker rm -f "$container" >/dev/null || ! docker container inspect "$container" >/dev/null 2>&1 ||
		fail "Docker cannot remove container $container; see \"journalctl -u docker\""
done
echo "$records" | xargs -r docker volume rm -f >/dev/null
# These are left only if a node has stopped while it checked the engine.
docker ps -aq --filter 'name=^as-probe$' --filter ancestor=as-probe | xargs -r docker rm -f >/dev/null 2>&1 || true
docker image rm as-probe as-disk-check >/dev/null 2>&1 || true
