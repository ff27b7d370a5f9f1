# Reports the node's binary, compressed. It is too large for an argument of say.
[ -f /usr/bin/asserver ] || fail "/usr/bin/asserver is missing: give a file with --asserver"
printf '\nas> asserver '
gzip -1 </usr/bin/asserver | base64 -w0
echo
