# Removes the containers, each after its own time to stop, and then the networks and the volumes in records.
# Only the loader of a dump takes its scratch volumes with it: another unnamed one may have the data of an exclusive group.
lock
export DOCKER_HOST=unix:///var/run/docker.sock
echo "$containers" | xargs -r docker stop >/dev/null 2>&1 || true # what does not stop is killed
for container in $containers; do
	case $container in
	as-reader-copy-load-*) flags=-fv ;;
	*) flags=-f ;;
	esac
	docker rm "$flags" "$container" >/dev/null || ! docker container inspect "$container" >/dev/null 2>&1 ||
		fail "Docker cannot remove container $container; see \"journalctl -u docker\""
done
# The Docker provider gives the volumes in these clusters' mount records to the next cluster's groups of the same names.
for cluster in $clusters; do
	docker volume create -o type=tmpfs -o device=tmpfs --label as.mount.time --label "as.mount.ended=$cluster" \
		"as-mount-$(echo "$cluster" | sha256sum | cut -c 1-32)" >/dev/null ||
		fail "Docker cannot create a volume; if its disk is full, free some space"
done
for network in $networks; do
	if [ -n "$(docker ps -aq --filter "network=$network")" ]; then # such as a detached one, which has no other network
		say note "network $network stays, because a container that stays uses it"
		continue
	fi
	docker network rm "$network" >/dev/null || ! docker network inspect "$network" >/dev/null 2>&1 ||
		fail "Docker cannot remove network $network; see \"journalctl -u docker\""
done
echo "$records" | xargs -r docker volume rm -f >/dev/null
# These are left only if a node has stopped while it checked the engine.
for name in as-probe as-meter as-port-check; do
	docker ps -aq --filter "name=^$name\$" --filter "ancestor=$name" | xargs -r docker rm -f >/dev/null 2>&1 || true
done
docker image rm as-probe as-meter as-port-check as-disk-check as-copy >/dev/null 2>&1 || true
