# The arguments are the container's command. The server has overwritten its own copy in /proc.
print_option() {
  name=$1 previous= value=
  shift
  for word; do
    [ "$previous" != "$name" ] || value=$word
    [ "${word#"$name "}" = "$word" ] || value=${word#"$name "}
    previous=$word
  done
  printf %s "$value"
  exit # so no further line of a script runs
}
option() {
  name=$1
  shift
  case $#,$2,$3 in
  3,-c,*[\;\&\|\<\>]*) ;;
  3,-c,*) eval "print_option $name $3" ;;
  *) print_option "$name" "$@" ;;
  esac
}
port=$(option --port "$@")
password=$(option --requirepass "$@")
[ -z "$password" ] || export REDISCLI_AUTH="$password"
