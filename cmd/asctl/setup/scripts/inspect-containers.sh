# Reports the engine's containers, volumes and networks, one on each line.
has docker || fail "the program docker is missing: install Docker's command line"
export DOCKER_HOST=unix:///var/run/docker.sock
containers=$(docker ps -a --format '{{.Names}}|{{.State}}|{{.Label "as.instance"}}|{{.Label "as.cluster"}}')
volumes=$(docker volume ls --format '{{.Name}}|{{.Label "as.end"}}')
mount='{{.Label "as.mount.volume"}}|{{.Label "as.group"}}|{{.Label "as.cluster"}}|{{.Label "as.mount.below"}}'
mounts=$(docker volume ls --filter label=as.mount.path --format "$mount"'|{{.Label "as.mount.path"}}')
groups=$(docker ps -a --filter label=as.instance --format '{{.Label "as.group"}}')
networks=$(docker network ls --filter label=as.cluster --format '{{.Name}}|{{.Label "as.cluster"}}')
caches=$(docker volume ls -q --filter label=as.cache=restic --filter name=^as-restic-cache-)
logs=$(docker volume ls -q --filter label=as.output-bytes --filter name=^as-)
say caches "$caches"
say logs "$logs"
say networks "$networks"
say containers "$containers"
say volumes "$volumes"
say mounts "$mounts"
say groups "$groups"
# A cluster that runs may remove a volume between the two commands.
say records "$(docker volume ls --format '{{.Name}} {{printf "%.3s" .Labels}}' | sed -n 's/^\(as-[^ ]*\) as\.$/\1/p' |
	xargs -r docker volume inspect --format '{{.Name}} {{.Driver}} {{.Options}}' 2>/dev/null |
	sed -n 's/ local map\[device:tmpfs type:tmpfs\]$//p')"
