#!/bin/sh
# A cloud for tests. The directory $ACCOUNT has a file for each server, with a line for each change.
cd "$ACCOUNT" || exit 1
echo "$*" >>../runs
if [ -e "../$1.sh" ]; then
	. "../$1.sh" # a fault
fi
case $1 in
store) printf '{"account": "%s"}' "${ACCOUNT##*/}" ;;
list) echo "[$(cat ./* 2>/dev/null) {}]" ;;
get)
	changes=$(cat "$2" 2>/dev/null) || { echo "no server $2" >&2 && exit 1; }
	echo "[$changes {}]"
	;;
create)
	id=$(mktemp s-XXXXXXXX)
	cat /dev/stdin >"../$id.user-data"
	echo "{\"id\": \"$id\", \"created\": \"2030-01-31T12:00:00Z\", $2}," >>"$id"
	echo "\"$id\""
	;;
change) [ -e "$2" ] && echo "{\"id\": \"$2\", $3}," >>"$2" ;;
delete) rm "$2" ;;
esac
