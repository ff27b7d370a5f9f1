#!/bin/sh -e
# As in the official image, the server runs as the user redis, and accepts other hosts without a password.
[ "${1#-}" = "$1" ] || set -- redis-server "$@"
[ "$1" = redis-server ] || exec "$@"
chown -R redis .
exec /usr/bin/setpriv --reuid redis --regid redis --clear-groups "$@" --protected-mode no
