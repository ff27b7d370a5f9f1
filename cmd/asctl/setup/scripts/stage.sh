# Validates the node's files in a directory of their own. Standard input has a line "NAME BASE64" for each.
# uploaded: not empty if there is a new binary.
lock
umask 077
rm -rf $stage
mkdir $stage
cp /etc/as/node.pem /etc/as/node-key.pem $stage 2>/dev/null || true
while read -r name content; do
	echo "$content" | base64 -d >"$stage/$name"
done
binary=/usr/bin/asserver
[ -z "$uploaded" ] || binary=$new_binary
output=$($binary validate --config $stage/asserver.yaml 2>&1) || say failure "$output"
