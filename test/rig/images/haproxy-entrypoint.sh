#!/bin/sh -e
# As in the official image, HAProxy runs in the foreground, with a master process.
case $1 in
-*) exec haproxy -W -db "$@" ;;
haproxy) shift && exec haproxy -W -db "$@" ;;
esac
exec "$@"
