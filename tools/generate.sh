#!/bin/sh
# Generates the Go code and the OpenAPI documents beside the .proto files, and in docs/reference the page and the picture of the
# lifecycle and the references of the configuration, of manifests, of Compose keys, of asctl, of the dialects, of
# findings, removals and the providers' features.
# With --check nothing is written: it fails when what is there differs from what would be generated.
set -eu
cd "$(dirname -- "$0")/.."
. tools/go-env.sh

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
tools/buf.sh generate --output "$fresh"
# The plugin's name for the file, for the singular of "activities", and for the two parts of a host's name.
(cd "$fresh/proto/autoscaling/v1" &&
	sed -e 's/{activitie}/{activity}/' -e 's/"name": "activitie"/"name": "activity"/' \
		-e 's#/{host}/{{host}}#/{provider}/{host}#' -e '/"name": "host"/{N;s/"host"\(.*"in": "path"\)/"provider"\1/;}' \
		-e 's#"/v1/hosts/{host}"#"/v1/hosts/{provider}"#' -e 's/"name": "{host}"/"name": "host"/' openapi.swagger.json >openapi.json &&
	rm openapi.swagger.json)
go run ./tools/openapi3 <"$fresh/proto/autoscaling/v1/openapi.json" >"$fresh/proto/autoscaling/v1/openapi.v3.json"
mkdir -p "$fresh/docs/reference"
go run ./tools/lifecycledoc "$fresh/docs/reference"
go run ./tools/configdoc "$fresh/docs/reference"
go run ./tools/manifestdoc "$fresh/docs/reference"
go run ./tools/asctldoc "$fresh/docs/reference"
go run ./tools/dialectdoc "$fresh/docs/reference"
go run ./tools/findingsdoc "$fresh/docs/reference"
go run ./tools/composedoc "$fresh/docs/reference"
go run ./tools/removalsdoc "$fresh/docs/reference"
go run ./tools/providersdoc "$fresh/docs/reference"

generated() {
	(cd "$1" && find proto docs -name '*.pb.go' -o -name '*.pb.gw.go' -o -name 'openapi*.json' -o -name 'lifecycle.*' \
		-o -name asserver.md -o -name asctl.md -o -name dialect-operations.md -o -name findings.md \
		-o -name manifest-reference.md -o -name compose-keys.md -o -name removals.md -o -name provider-features.md) | LC_ALL=C sort
}

if [ "${1-}" = --check ]; then
	status=0
	for file in $( (generated . && generated "$fresh") | LC_ALL=C sort -u); do
		if ! cmp -s "$file" "$fresh/$file"; then
			echo "$file is not what is generated: run tools/generate.sh" >&2
			status=1
		fi
	done
	exit $status
fi

generated . | while read -r file; do
	[ -e "$fresh/$file" ] || rm -- "$file" # what it comes from is gone
done
cp -R "$fresh/proto" "$fresh/docs" .
