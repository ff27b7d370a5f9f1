# Exits unless each process above the process $1 is known to pass the stop signal on, and then to wait.
check_parents() {
  while read -r stat <"/proc/$1/stat" && set -- ${stat##*) } && shift && [ "$1" != 0 ]; do
    read -r parent <"/proc/$1/comm"
    case $parent in docker-init | podman-init | catatonit | tini* | dumb-init* | uv) continue ;; esac
    echo "$parent may keep the stop signal from the worker: start that with exec \"\$@\", or set x-as.queue.stop to own" >&2
    exit 2
  done
}
