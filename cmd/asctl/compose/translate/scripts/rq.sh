# A task runs in a fork (flag 64) that leads a process group. The scheduler's fork leads none.
found=
for p in /proc/[0-9]*; do
  case $(tr '\0' ' ' 2>/dev/null <"$p/cmdline") in
  rq:*Processing*) exit 0 ;;
  *r[q]?worker* | *r[q]worker* | *r[q].cli?worker*) ;;
  *) continue ;;
  esac
  read -r stat <"$p/stat" || exit 0
  set -- ${stat##*) }
  [ $((${32} & 16384)) != 0 ] && found=1 # it has loaded, and handles SIGTERM
  [ "/proc/$3" = "$p" ] && [ $(($7 & 64)) != 0 ] && exit 0
done
[ "$found" ] && exit 1
echo "no process is an RQ worker that has started: check x-as.queue.library; a script of your own needs the package setproctitle"
exit 2
