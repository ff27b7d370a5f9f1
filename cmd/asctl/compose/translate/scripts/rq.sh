# A task runs in a fork (flag 64) that leads a process group. The scheduler's fork leads none.
# The wrapper has a record for each worker. Without the wrapper, or with an older one, only the processes tell.
records=/dev/shm/as-rq
IFS=. read -r now rest </proc/uptime
found= alive= busy= line=
problem="no process is an RQ worker that has started: check x-as.queue.library; a script of your own needs the package setproctitle"
for p in /proc/[0-9]*; do
  title=$(tr '\0' ' ' 2>/dev/null <"$p/cmdline")
  case $title in
  rq:*Processing*) busy=1 ;;
  *r[q]?worker* | *r[q]worker* | *r[q].cli?worker*) ;;
  *) continue ;;
  esac
  check_runs "$p"
  read -r stat 2>/dev/null <"$p/stat" || continue
  set -- ${stat##*) }
  fork=$(($7 & 64))
  [ "/proc/$3" = "$p" ] && [ $fork != 0 ] && busy=1
  if [ ! -d $records ]; then
    case $fork$title in 0*worker-pool*) continue ;; esac
    [ $((${32} & 16384)) != 0 ] && found=1 alive=1 # it has loaded, and handles SIGTERM
  elif read -r beat redis queues 2>/dev/null <"$records/${p##*/}"; then
    case $redis in
    same) found=1 line="as-queues: $queues" ;;
    *) problem="the RQ worker is not in the Redis that the rule reads ($redis): check x-as.queue.url" && continue ;;
    esac
    problem="the RQ worker has sent no heartbeat for $((now - beat)) s"
    [ $((now - beat)) -lt 120 ] && alive=1
  fi
done
print_counts
[ "$line" ] && echo "$line"
[ "$busy" ] && [ "$found" ] && exit 0
[ "$busy" ] && [ ! -d $records ] && exit 0
[ "$alive" ] && exit 1
echo "$problem"
exit 2
