lock
if grep -vxF -e "$line" $keys >$keys.new; then mv $keys.new $keys; else rm $keys.new $keys; fi
