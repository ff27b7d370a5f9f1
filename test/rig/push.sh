#!/bin/sh
# Pushes an image to the rig's registry. SETTINGS is the JSON of its entry point, its variables and the like.
# usage: push.sh REPOSITORY:TAG SETTINGS LAYER.gz...
set -e
repository=https://registry.example.com/v2/${1%:*}
tag=${1#*:}
settings=$2
shift 2
type=application/vnd.docker
call() { curl -fsS --cacert /srv/ca.pem --retry 60 --retry-delay 1 --retry-connrefused "$@"; }
digest() { echo "sha256:$(sha256sum | cut -d ' ' -f 1)"; }
# Uploads a blob, and prints its descriptor.
# usage: upload FILE TYPE
upload() {
	sum=$(digest <"$1")
	call -T "$1" "$(call -X POST -w '%header{location}' "$repository/blobs/uploads/")&digest=$sum"
	printf '{"mediaType": "%s", "size": %d, "digest": "%s"}' "$type.$2" "$(wc -c <"$1")" "$sum"
}
for layer; do
	layers="${layers:+$layers, }$(upload "$layer" image.rootfs.diff.tar.gzip)"
	contents="${contents:+$contents, }\"$(gzip -dc "$layer" | digest)\""
done
image=$(mktemp)
cat >"$image" <<-END
	{"os": "linux", "architecture": "$(dpkg --print-architecture)", "config": $settings,
	"rootfs": {"type": "layers", "diff_ids": [$contents]}}
END
call -T - -H "Content-Type: $type.distribution.manifest.v2+json" "$repository/manifests/$tag" <<-END
	{"schemaVersion": 2, "mediaType": "$type.distribution.manifest.v2+json",
	"config": $(upload "$image" container.image.v1+json), "layers": [$layers]}
END
