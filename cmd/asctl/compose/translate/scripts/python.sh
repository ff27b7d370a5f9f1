# Runs the Python code $1 in place of the command after it, with that command's own Python.
code=$1 program=$2
shift 2
refuse() {
  echo "x-as.queue cannot find the Python of $program: start the worker with python -m celery, python -m rq.cli or python SCRIPT" >&2
  exit 1
}
case ${program##*/} in
python*)
  python=$program
  while case $1 in -[uBOEs] | -OO) ;; *) false ;; esac; do python="$python $1" && shift; done
  case $1 in -m) ;; -*) refuse ;; esac
  ;;
*)
  script=$(command -v "$program") && read -r line <"$script" || refuse
  python=
  case $line in '#!'*python*) python=${line#??} ;; esac
  while [ -z "$python" ] && read -r verb word rest; do # Debian and pip also write scripts that sh hands to Python
    case $verb$rest in exec'"$0" "$@"' | *"'exec'"'"$0" "$@"') python=$word ;; esac
  done <"$script"
  case $python in *python*) ;; *) refuse ;; esac
  set -- "$script" "$@"
  ;;
esac
export AS_PYTHON="$python"
exec $python -c "$code" "$@"
