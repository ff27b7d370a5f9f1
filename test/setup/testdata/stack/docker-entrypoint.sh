#!/usr/bin/sh -e
# As in the official image, only the command redis-server gets the user redis.
[ "$1" = redis-server ] || exec "$@"
chown -R redis .
exec setpriv --reuid redis --regid redis --clear-groups "$@"
