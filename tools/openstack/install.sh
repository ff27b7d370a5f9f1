#!/bin/bash
# install.sh CACHE: downloads the OpenStack of Debian 12 to CACHE/debs and unpacks it to CACHE/root.
# It installs nothing on the system: the packages would upgrade systemd and start services.
set -euo pipefail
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
