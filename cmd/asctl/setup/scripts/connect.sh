# Reports which of the endpoints, each ADDRESS/PORT, accept no connection.
for endpoint in $endpoints; do
	if ! problem=$(timeout 5 bash -c 'exec 3<>"/dev/tcp/$0"' "$endpoint" 2>&1); then
		problem=${problem##*: }
		say "$endpoint" "${problem:-no response within 5 s}"
	fi &
done
wait
