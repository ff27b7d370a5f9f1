# With an argument, it also checks that the stop signal would arrive.
status=
for p in /proc/[0-9]*; do
  case $(tr '\0' ' ' 2>/dev/null <"$p/cmdline") in
  sidekiq*'[0 of '*' busy]'*) answer=1 ;;
  sidekiq*' busy]'*) answer=0 ;;
  *) continue ;;
  esac
  [ "$1" ] && check_parents "${p##*/}"
  [ $answer = 0 ] && exit 0
  status=1
done
[ "$status" ] && exit 1
echo "no process has the title of a Sidekiq that has started: check x-as.queue.library"
exit 2
