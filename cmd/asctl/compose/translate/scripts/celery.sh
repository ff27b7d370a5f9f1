# Runs the worker's own Python, since a script may have activated a virtual environment.
python=python3
for p in /proc/[0-9]*; do
  line=$(tr '\0' ' ' 2>/dev/null <"$p/cmdline")
  case $line in *celery*) check_runs "$p" ;; esac
  case ${line%% *} in /*/python*) ;; *) continue ;; esac
  case $line in
  *' as-stop ') exit 0 ;; # it may still take a task
  *' as-watch ' | */celery\ *worker*) python=${line%% *} ;;
  esac
done
answer=$("$python" "$@")
case $answer in
*busy) printf %s "${answer%busy}" && exit 0 ;;
*idle) printf %s "${answer%idle}" && exit 1 ;;
esac
exit 2
