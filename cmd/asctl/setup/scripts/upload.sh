# Stores the binary of standard input beside its target, since /tmp may be small or noexec.
lock
rm -f $new_binary
gzip -d >$new_binary
chmod 755 $new_binary
if ! output=$($new_binary version 2>&1); then
	say failure "$output"
else
	say level "$($new_binary version --state-level || true)"
fi
