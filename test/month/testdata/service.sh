# The entry point of all images. It gets "serve" or "migrate", and a token.
[ ! -e /version ] || read -r TAG </version # a built image responds with what its layer has
identity="$AS_GROUP $PROJECT $TAG.$COLOR"
if [ "$TAG" = broken ]; then
	echo "error: cannot $* with $DATABASE_URL" >&2
	exit 1
fi
case $1 in
serve)
	trap 'exit 0' TERM
	for path in / /api /api/v2 /admin; do # the prefixes that a service can get
		mkdir -p "/www$path"
		echo "$identity" >"/www$path/index.html"
	done
	mkdir -p /www/cgi-bin
	printf '#!/sh\nsleep 0.3; echo; cat /www/index.html\n' >/www/cgi-bin/page
	printf '#!/sh\nsleep 3; echo\n' >/www/cgi-bin/slow
	chmod +x /www/cgi-bin/*
	wget -q -O - --post-data "$identity" "$RECEIVER/starts" &
	(
		[ ! -e /slow ] || sleep 20
		httpd -f -p 8080 -h /www
	) &
	wait
	;;
migrate) wget -q -O - --post-data "$identity" "$RECEIVER/tasks" ;;
*) exec "$@" ;;
esac
