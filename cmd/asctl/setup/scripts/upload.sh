# Stores the binary of standard input beside its target, since /tmp may be small or noexec.
# It takes no lock, which a broken connection would hold for hours. An earlier upload writes on to a removed file.
rm -f $new_binary
gzip -d >$new_binary
chmod 755 $new_binary
if ! output=$($new_binary version 2>&1); then
	say failure "$output"
else
	say level "$($new_binary version --state-level || true)"
	if earlier=$(/usr/bin/asserver version 2>/dev/null); then say note "${output##* } is to replace ${earlier##* }"; fi
fi
