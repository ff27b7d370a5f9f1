found=
for p in /proc/[0-9]*; do
  case $(tr '\0' ' ' 2>/dev/null <"$p/cmdline") in
  sidekiq*'[0 of '*' busy]'*) found=1 ;;
  sidekiq*' busy]'*) exit 0 ;;
  esac
done
[ "$found" ] && exit 1
echo "no process has the title of a Sidekiq that has started: check x-as.queue.library"
exit 2
