# Only a dump of the whole server replaces what the first start has created. A team's own dump may rely on that.
IFS= read -r first || true
IFS= read -r second || true
input() { printf '%s\n' "$first" "$second"; cat; }
prepare_server
if ! $keeps_users && is_whole "$first" "$second"; then
  empty_server
fi
if $keeps_going; then
  input | restore_leniently
else
  input | restore
fi
