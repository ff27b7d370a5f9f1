#!/bin/bash
# install.sh CACHE: downloads the OpenStack of Debian 12 to CACHE/debs and unpacks it to CACHE/root.
# CACHE/newest/openstack runs the client of Debian's testing release. Remove that directory to get a newer one.
# It installs nothing on the system: the packages would upgrade systemd and start services.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1/debs/partial"
cd "$1"
if [ ! -e debs/complete ]; then
	apt-get update -qq
	apt-get install -qq --download-only --no-install-recommends -o Debug::NoLocking=1 -o Dir::Cache::archives="$PWD/debs" \
		python3-{keystone,placement,glance,neutron,nova,gunicorn}
	(cd debs && apt-get download -qq {nova,glance,neutron}-common) # for their paste files
	touch debs/complete
fi
if [ ! -e root/complete ]; then
	mkdir -p root
	printf '%s\0' debs/*.deb | xargs -0 -P 4 -I {} dpkg-deb -x {} root
	touch root/complete
fi
if [ ! -x newest/openstack ]; then
	"$here/../unpack_testing.sh" --with-dependencies "$PWD/newest" python3-openstackclient
	usr=$PWD/newest/usr
	lib=$usr/lib/$(uname -m)-linux-gnu
	printf '#!/bin/sh\nPYTHONHOME=%s PYTHONPATH=%s exec %s --library-path %s %s -c "%s" "$@"\n' \
		"$usr" "$usr/lib/python3/dist-packages" "$(echo "$lib"/ld-linux*)" "$lib" "$usr/bin/python3" \
		'import sys; from openstackclient.shell import main; sys.exit(main())' >newest/openstack
	chmod +x newest/openstack
fi
