# The arguments are the container's command. The server has overwritten its own copy in /proc.
# In a configuration file, the last line counts. Of the escapes in quotes, this knows those of a quote and a backslash.
read_option() {
  sed -n "s/^[[:space:]]*$1[[:space:]]\{1,\}//Ip" "$2" | tail -n 1 |
    sed -e 's/[[:space:]]*$//' -e '/^"/ s/\\\(.\)/\1/g' -e "/^'/ s/\\\\'/'/g" -e "s/^[\"']\(.*\).\$/\1/"
}
print_option() {
  name=$1 previous= value=
  shift
  for word; do
    [ "${previous%-server}" = "$previous" ] || [ ! -f "$word" ] || value=$(read_option "${name#--}" "$word")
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
