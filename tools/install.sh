#!/bin/sh
# Installs the Debian packages of the named programs that are missing. The servers among them are not started: tests and
# demos start their own.
set -eu

missing=
kernel=
cloudinit=
units=
for program; do
	case $program in
	postgres) ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 && continue ;;
	guest-kernel)
		ls /boot/vmlinuz-*-cloud-* >/dev/null 2>&1 || kernel=linux-image-cloud-$(dpkg --print-architecture)
		continue
		;;
	guest-cloud-init) [ -d /opt/cloud-init ] && continue ;;
	docker-compose) # Debian 12 has only its predecessor
		docker compose version >/dev/null 2>&1 && continue
		if command -v micromamba >/dev/null; then
			plugins=/usr/local/lib/docker/cli-plugins
			mkdir -p $plugins
			micromamba create -y -q -p /opt/docker-compose -c conda-forge docker-compose
			ln -sf /opt/docker-compose/bin/docker-compose $plugins
			continue
		fi
		;;
	node) # the console needs 20.19, and Debian 12 has 18
		node -e 'const [a, b] = process.versions.node.split(".").map(Number); process.exit(a > 20 || (a == 20 && b >= 19) ? 0 : 1)' \
			2>/dev/null && continue
		if command -v micromamba >/dev/null; then
			micromamba create -y -q -p /opt/nodejs -c conda-forge 'nodejs>=20.19'
			ln -sf /opt/nodejs/bin/node /opt/nodejs/bin/npm /usr/local/bin
			continue
		fi
		;;
	aws-clients) # for test/dialects, which skips what is missing unless CI is set
		clients=${AS_CLIENTS:-/opt/aws-clients}
		[ -x "$clients/bin/ansible" ] && continue
		if command -v micromamba >/dev/null; then
			micromamba create -y -q -p "$clients" -c conda-forge \
				opentofu=1.11.5 terraform-provider-aws=6.46.0 awscli=2.36.47 boto3=1.43.107 ansible=13.4.0
		else
			echo "OpenTofu, Ansible, the aws CLI and boto3 come from conda-forge: install micromamba" >&2
		fi
		continue
		;;
	pebble) # that of Debian 12 has neither renewal information nor short lifetimes
		release=v2.10.3
		go version -m "$(command -v pebble)" 2>/dev/null | grep -q "pebble/v2.$release" ||
			GOBIN=/usr/local/bin GOFLAGS='' go install github.com/letsencrypt/pebble/v2/cmd/pebble@$release
		continue
		;;
	php-fpm) ls /usr/sbin/php-fpm[0-9]* >/dev/null 2>&1 && continue ;;
	tomcat) [ -d /usr/share/tomcat10/etc ] && continue ;;
	python3-*) [ -d "/usr/lib/python3/dist-packages/${program#python3-}" ] && continue ;;
	chromium) command -v "${CHROMIUM:-chromium}" >/dev/null && continue ;;
	*) command -v "$program" >/dev/null && continue ;;
	esac
	case $program in
	busybox) package=busybox-static ;;
	dnsmasq) package=dnsmasq-base ;;
	docker-registry) package=$program units="$units docker-registry.service" ;;
	dockerd) package=docker.io ;;
	gcc) package="gcc libc6-dev" ;;
	guest-cloud-init)
		cloudinit=/opt/cloud-init
		package=$(printf 'python3-%s ' configobj jinja2 jsonpatch jsonschema netifaces oauthlib requests serial yaml)
		;;
	ip) package=iproute2 ;;
	libvirtd) package="libvirt-daemon libvirt-daemon-driver-qemu" ;;
	lxd) package="lxd lxd-client" units="$units lxd.service lxd.socket lxd-containers.service lxcfs.service" ;;
	mariadbd) package=mariadb-server ;;
	man) package=man-db ;;
	mcopy) package=mtools ;;
	mkfs.ext4) package=e2fsprogs ;;
	mkfs.vfat) package=dosfstools ;;
	nft) package=nftables ;;
	nginx) package=nginx-light ;;
	node) package="nodejs npm" ;;
	postgres) package=postgresql ;;
	ps) package=procps ;;
	qemu-aarch64) package=qemu-user ;;
	qemu-img) package=qemu-utils ;;
	qemu-system-x86_64) package=qemu-system-x86 ;;
	redis-server) package=$program units="$units redis-server.service" ;;
	ssh) package=openssh-client ;;
	sshd) package=openssh-server units="$units ssh.service" ;;
	systemctl) package=systemd ;;
	tomcat) package=tomcat10 units="$units tomcat10.service" ;;
	virsh) package=libvirt-clients ;;
	*) package=$program ;;
	esac
	missing="$missing $package"
done
[ -n "$missing$kernel" ] || exit 0

policy=/usr/sbin/policy-rc.d # tells packages whether they may start their servers
if [ ! -e $policy ]; then
	trap 'rm -f $policy' EXIT
	printf '#!/bin/sh\nexit 101\n' >$policy
	chmod +x $policy
fi
apt-get update -q
# shellcheck disable=SC2086 # these are several words
[ -z "$missing" ] || DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $missing
# These would listen on all addresses after the next boot.
for unit in $units; do
	! command -v systemctl >/dev/null || systemctl disable "$unit"
done

# Guests of tests run cloud-init. It is only unpacked, because it would configure this machine at its next boot.
if [ -n "$cloudinit" ]; then
	cd "$(mktemp -d)"
	apt-get download cloud-init
	dpkg-deb --extract ./*.deb $cloudinit
	/usr/bin/python3 -m compileall -q $cloudinit/usr/lib/python3
	rm -r "$PWD"
fi

# Guests of tests boot this kernel. It is only unpacked, because this machine does not boot it.
if [ -n "$kernel" ]; then
	cd "$(mktemp -d)"
	apt-get download "$(apt-cache depends "$kernel" | sed -n 's/.*Depends: \(linux-image-[^ ]*\).*/\1/p')"
	dpkg-deb --fsys-tarfile ./*.deb | tar -x -C / ./boot ./lib/modules
	rm -r "$PWD"
fi
