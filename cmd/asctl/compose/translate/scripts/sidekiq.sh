# The Ruby code $1 prints the age of a process's heartbeat, and its queues. With $2, the stop signal must be able to arrive.
# A record of the last heartbeat bridges a short outage of Redis, and a task of any length.
IFS=. read -r now rest </proc/uptime
status= names=
problem="no process has the title of a Sidekiq that has started: check x-as.queue.library"
has_heartbeat() {
  [ "$beat" ] && [ $((now - beat)) -lt 30 ] && return
  ruby=$(command -v ruby) || ruby=$p/exe
  if reply=$(RUBYOPT='' "$ruby" --disable-gems -e "$1" "$pid"); then
    beat=$((now - ${reply%% *}))
    queues=${reply#* }
    echo "$beat $queues" 2>/dev/null >"/dev/shm/as-sidekiq.$pid"
  fi
  problem="Sidekiq has no heartbeat in the Redis that the rule reads (${reply:-$ruby has failed}): check x-as.queue.url"
  [ "$beat" ] && [ $((now - beat)) -lt 120 ]
}
for p in /proc/[0-9]*; do
  case $(tr '\0' ' ' 2>/dev/null <"$p/cmdline") in
  sidekiq*'[0 of '*' busy]'*) answer=1 ;;
  sidekiq*' busy]'*) answer=0 ;;
  *) continue ;;
  esac
  pid=${p##*/}
  check_runs "$p"
  [ "$2" ] && check_parents "$pid"
  beat=
  read -r beat queues 2>/dev/null <"/dev/shm/as-sidekiq.$pid"
  case $answer:$beat in 0:?*) ;; *) has_heartbeat "$1" || continue ;; esac
  names="$names $queues"
  [ "$status" = 0 ] || status=$answer
done
print_counts
[ "$status" ] && echo "as-queues:$names" && exit "$status"
echo "$problem"
exit 2
