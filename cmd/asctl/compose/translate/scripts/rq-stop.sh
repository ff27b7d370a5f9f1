# Runs the Python code $1 in place of the command after it, with that command's own Python.
code=$1
shift
launch() {
  case ${1##*/} in
  python*)
    python=$1 && shift
    while case $1 in -[uBOEs] | -OO) ;; *) false ;; esac; do python="$python $1" && shift; done
    case $1 in -m | [!-]*) exec $python -c "$code" "$@" ;; esac
    ;;
  *)
    script=$(command -v "$1") && read -r line <"$script" && shift || return
    case $line in '#!'*python*) exec ${line#??} -c "$code" "$script" "$@" ;; esac
    ;;
  esac
}
launch "$@"
echo "AS cannot find the Python of $1, so RQ can lose a task that it takes as it stops" >&2
exec "$@"
