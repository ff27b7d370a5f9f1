# Runs the worker's own Python, since a script may have activated a virtual environment.
python=python3
for p in /proc/[0-9]*; do
  line=$(tr '\0' ' ' 2>/dev/null <"$p/cmdline")
  case $line in *celery*) check_runs "$p" ;; esac
  case ${line%% *} in /*/python*) ;; *) continue ;; esac
  case $line in
  *' as-stop ') # it may still take a task
    print_counts
    exit 0
    ;;
  *' as-watch ' | */celery\ *worker*) python=${line%% *} ;;
  esac
done
answer=$("$python" "$@")
case $answer in
*busy) status=0 ;;
*idle) status=1 ;;
*) exit 2 ;;
esac
print_counts
printf %s "${answer%????}"
exit $status
