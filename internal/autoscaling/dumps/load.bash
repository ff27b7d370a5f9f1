# An init script may take a user's password from one of these. The service then still logs in with that.
secrets=()
for variable in $(compgen -e); do
  value=${!variable}
  [[ ${variable^^} =~ PASS|_PW|SECRET ]] || continue
  [[ $variable != *_FILE || ! -f $value || ! -r $value ]] || value=$(<"$value")
  [ -z "$value" ] || secrets+=("$value")
done
hex() { printf %s "$1" | od -An -v -tx1 | tr -d ' \n'; }

# Only a dump of the whole server replaces what the first start has created. A team's own dump may rely on that.
IFS= read -r first || true
IFS= read -r second || true
input() { { printf '%s\n' "$first" "$second"; cat; } | prepare_dump; }
prepare_server
kept_passwords=
if ! $keeps_users && is_whole "$first" "$second"; then
  kept_passwords=$(print_kept_passwords)
  empty_server
fi
if $keeps_going; then
  input | restore_leniently
else
  input | restore
fi
[ -z "$kept_passwords" ] || sql <<<"$kept_passwords"
