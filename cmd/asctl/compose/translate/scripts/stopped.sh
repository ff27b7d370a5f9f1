# Fails the check if the process with the directory $1 is stopped.
check_runs() {
  read -r stat 2>/dev/null <"$1/stat"
  case ${stat##*) } in T*) echo "the worker's process ${1##*/} is stopped, as by SIGSTOP" && exit 2 ;; esac
}
