#!/bin/sh
# Works on the web console with Node.
# usage: tools/console.sh build    writes the bundle into internal/rpc/console/dist
#        tools/console.sh check    Biome, the type checker, and that the committed bundle is what the sources build
#        tools/console.sh run ...  runs a program of console/node_modules in console/
set -eu
cd "$(dirname -- "$0")/.."
. tools/go-env.sh

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then
	echo "the console needs Node.js 26 or later, with npm" >&2
	exit 1
fi
if ! cmp -s console/package-lock.json console/node_modules/.installed; then
	npm ci --prefix console --no-audit --no-fund >&2
	cp console/package-lock.json console/node_modules/.installed
fi
PATH=$PWD/console/node_modules/.bin:$PATH

case ${1-} in
build)
	(cd console && vite build --logLevel warn)
	go test -count=1 ./internal/rpc/console -update
	;;
check)
	tools/buf.sh generate --template console/buf.gen.yaml
	fresh=$(mktemp -d)
	trap 'rm -rf "$fresh"' EXIT
	cd console
	biome ci --error-on-warnings
	tsc
	tsc -p test
	vite build --logLevel warn --outDir "$fresh"
	diff -rq "$fresh" ../internal/rpc/console/dist || { echo "the bundle is not what the sources build: run make console" >&2 && exit 1; }
	;;
run)
	shift
	cd console
	exec "$@"
	;;
*)
	sed -n 's/^# \(usage.*\|  .*\)/\1/p' "$0" >&2
	exit 2
	;;
esac
