#!/bin/sh
# Runs lxc. Each file $FAULTS/CALL.FAULT strikes one run of that call.
case $* in
info) call=store ;;
named | get)
	call=$1
	set -- list --format=json
	;;
init*) call=create ;;
config*=) call=unlabel ;;
config*) call=label ;;
*) call=$1 ;;
esac
fault=none
for file in "$FAULTS/$call".*; do
	if rm "$file" 2>/dev/null; then
		fault=${file##*.}
		break
	fi
done
case $fault in
none) exec lxc "$@" ;;
killed-before) kill -9 $$ ;;
killed-during)
	timeout -s KILL 0.3 lxc "$@" # LXD goes on with what it has accepted
	kill -9 $$
	;;
killed-after)
	lxc "$@"
	kill -9 $$
	;;
cut-off)
	output=$(lxc "$@") || exit
	printf %s "$output" | head -c $((${#output} / 2))
	;;
leader-killed)
	lxc "$@"
	kill -9 "$PPID"
	sleep 2
	touch "$FAULTS/../survived"
	;;
esac
