# Prefers the worker's own Python, since a script may have activated a virtual environment.
for p in /proc/[0-9]*; do
  line=$(tr '\0' ' ' 2>/dev/null <"$p/cmdline")
  case $line in *' as-stop ') exit 0 ;; esac # it may still take a task
  program=${line%% *}
  case $program in /*/python*) ;; *) continue ;; esac
  case $line in */celery\ *worker*) PATH=${program%/*}:$PATH ;; esac
done
case $("$@") in *busy) exit 0 ;; *idle) exit 1 ;; esac
exit 2
