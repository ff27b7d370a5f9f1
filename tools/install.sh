#!/bin/sh
# Installs those of the named programs that are missing, and first says what that takes. The servers among them are not
# started: tests and demos start their own.
# usage: tools/install.sh [--dry-run] PROGRAM...
#        tools/install.sh --packages PROGRAM...    only prints their Debian packages
set -eu
cd "$(dirname -- "$0")/.."

aws_clients=${AS_CLIENTS:-/opt/aws-clients}
guest_kernel=${XDG_CACHE_HOME:-$HOME/.cache}/as-guest-kernel
pebble_release=v2.10.3 # that of Debian 12 has neither renewal information nor short lifetimes

# Tests build earlier releases in network namespaces of their own, where Go cannot fetch the modules of those.
download_release_modules() (
	module=$(mktemp -d)
	trap 'rm -r "$module"' EXIT
	for commit in $(git grep -ohE '"[0-9a-f]{40}"' -- 'test/*_test.go' | tr -d '"' | sort -u); do
		git archive "$commit" go.mod go.sum | tar -x -C "$module"
		go -C "$module" mod download || exit
	done
)

is_installed() {
	case $1 in
	aws-clients) [ -x "$aws_clients/bin/ansible" ] ;;
	chromium) command -v "${CHROMIUM:-chromium}" ;;
	console-modules) cmp console/package-lock.json console/node_modules/.installed ;;
	docker-buildx) docker buildx version ;;
	docker-compose) docker compose version ;;
	guest-cloud-init) [ -d /opt/cloud-init ] ;;
	guest-kernel) ls "$guest_kernel"/boot/vmlinuz-*-cloud-* ;;
	mkdocs-material) [ -d /usr/share/mkdocs/themes/material ] ;;
	moto) [ -x /opt/moto/bin/moto_server ] ;;
	node) node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' ;;
	node-programs) cmp test/programs/node/package-lock.json test/programs/node/node_modules/.installed ;;
	pebble) go version -m "$(command -v pebble)" | grep "pebble/v2.$pebble_release" ;;
	php-fpm) ls /usr/sbin/php-fpm[0-9]* ;;
	postgres) ls /usr/lib/postgresql/*/bin/postgres ;;
	python3-*) [ -d "/usr/lib/python3/dist-packages/${1#python3-}" ] ;;
	rclone | restic) [ -x "/opt/$1/bin/$1" ] && command -v "$1" ;;
	release-modules) (export GOPROXY=off && download_release_modules) ;;
	tomcat) [ -d /usr/share/tomcat10/etc ] ;;
	*) command -v "$1" ;;
	esac >/dev/null 2>&1
}

# Prints where a program comes from and goes to, unless Debian's packages are all that it needs.
other_source() {
	case $1 in
	aws-clients) echo "OpenTofu, Ansible, the aws CLI and boto3 from conda-forge, with micromamba, into $aws_clients" ;;
	console-modules) echo "npm packages into console/node_modules" ;;
	# Compose needs buildx 0.17. Debian 13 has an older one, and that of conda-forge does not know its version.
	docker-buildx) echo "docker-buildx of Debian's testing release, only unpacked, into /opt/docker-buildx and /usr/local" ;;
	# Debian 12 has the predecessor of Compose, and Node.js 18. The console needs 26.
	docker-compose | node) ! command -v micromamba >/dev/null || echo "$1 from conda-forge, into /opt/$1 and /usr/local" ;;
	gitea) echo "Gitea from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	guest-cloud-init) echo "Debian's cloud-init, only unpacked, into /opt/cloud-init" ;;
	guest-kernel) echo "Debian's cloud kernel, only unpacked, into $guest_kernel" ;;
	moto) echo "moto, which imitates AWS, from conda-forge, with micromamba, into /opt/$1" ;;
	node-programs) echo "npm packages into test/programs/node/node_modules" ;;
	pebble) echo "pebble $pebble_release from its Go module, into /usr/local/bin" ;;
	pgvector) echo "PostgreSQL 18 with pgvector from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	postgres-17) echo "PostgreSQL 17 from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	# In Debian 12, rclone cannot serve S3, and restic cannot read from a command.
	rclone | restic) echo "$1 from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	redis-8) echo "Redis 8 from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	release-modules) echo "the Go modules of earlier releases, into the cache of modules" ;;
	valkey-server) echo "Valkey 9 from conda-forge, with micromamba, into /opt/$1 and /usr/local/bin" ;;
	esac
}

debian_packages() {
	case $1 in
	busybox) echo busybox-static ;;
	certutil) echo libnss3-tools ;;
	dnsmasq) echo dnsmasq-base ;;
	dockerd) echo docker.io ;;
	gcc) echo gcc libc6-dev ;;
	guest-cloud-init) printf 'python3-%s ' configobj jinja2 jsonpatch jsonschema netifaces oauthlib requests serial yaml ;;
	ip) echo iproute2 ;;
	libvirtd) echo libvirt-daemon libvirt-daemon-driver-qemu ;;
	lxd) echo lxd lxd-client ;;
	mariadbd) echo mariadb-server ;;
	man) echo man-db ;;
	mcopy) echo mtools ;;
	mkfs.ext4) echo e2fsprogs ;;
	mkfs.vfat) echo dosfstools ;;
	nft) echo nftables ;;
	nginx) echo nginx-light ;;
	node) [ -n "$(other_source node)" ] || echo nodejs npm ;;
	openstack) echo python3-openstackclient ;;
	postgres) echo postgresql ;;
	ps) echo procps ;;
	qemu-aarch64) echo qemu-user ;;
	qemu-img) echo qemu-utils ;;
	qemu-system-x86_64) echo qemu-system-x86 ;;
	sidekiq) echo ruby-sidekiq ;;
	ssh) echo openssh-client ;;
	sshd) echo openssh-server ;;
	systemctl) echo systemd ;;
	tomcat) echo tomcat10 ;;
	virsh) echo libvirt-clients ;;
	*) [ -n "$(other_source "$1")" ] || echo "$1" ;;
	esac
}

# Prints the units of a program that would listen on all addresses after the next boot.
units() {
	case $1 in
	docker-registry | redis-server) echo "$1.service" ;;
	lxd) echo lxd.service lxd.socket lxd-containers.service lxcfs.service ;;
	rabbitmq-server) echo rabbitmq-server.service epmd.service epmd.socket ;;
	sshd) echo ssh.service ;;
	tomcat) echo tomcat10.service ;;
	esac
}

install_debian() (
	policy=/usr/sbin/policy-rc.d # tells packages whether they may start their servers
	if [ ! -e $policy ]; then
		trap 'rm -f $policy' EXIT
		printf '#!/bin/sh\nexit 101\n' >$policy
		chmod +x $policy
	fi
	apt-get update -q
	DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@"
)

# usage: unpack PACKAGE DIRECTORY
unpack() (
	cd "$(mktemp -d)"
	trap 'rm -r "$PWD"' EXIT
	apt-get download "$1"
	mkdir -p "$2"
	dpkg-deb --extract ./*.deb "$2"
)

install_modules() {
	npm ci --prefix "$1" --no-audit --no-fund
	cp "$1/package-lock.json" "$1/node_modules/.installed"
}

# usage: install_conda PROGRAM PACKAGE
install_conda() {
	micromamba create -y -q -p "/opt/$1" -c conda-forge "$2"
	ln -sf "/opt/$1/bin/$1" /usr/local/bin
}

install_other() {
	case $1 in
	aws-clients)
		micromamba create -y -q -p "$aws_clients" -c conda-forge \
			opentofu=1.11.5 terraform-provider-aws=6.46.0 awscli=2.36.47 boto3=1.43.107 ansible=13.4.0
		;;
	console-modules) install_modules console ;;
	docker-buildx)
		tools/unpack_testing.sh /opt/docker-buildx docker-buildx
		mkdir -p /usr/local/lib/docker/cli-plugins
		ln -sf /opt/docker-buildx/usr/libexec/docker/cli-plugins/docker-buildx /usr/local/lib/docker/cli-plugins
		;;
	docker-compose)
		micromamba create -y -q -p /opt/docker-compose -c conda-forge docker-compose
		mkdir -p /usr/local/lib/docker/cli-plugins
		ln -sf /opt/docker-compose/bin/docker-compose /usr/local/lib/docker/cli-plugins
		;;
	gitea) install_conda gitea gitea=1.25 ;;
	guest-cloud-init) # installed, it would configure this machine at its next boot
		unpack cloud-init /opt/cloud-init
		/usr/bin/python3 -m compileall -q /opt/cloud-init/usr/lib/python3
		;;
	guest-kernel)
		apt-get update -q
		image=$(apt-cache depends "linux-image-cloud-$(dpkg --print-architecture)" | sed -n 's/.*Depends: \(linux-image-[^ ]*\).*/\1/p')
		unpack "$image" "$guest_kernel"
		;;
	moto) micromamba create -y -q -p /opt/moto -c conda-forge moto=5.1 ;;
	pgvector)
		micromamba create -y -q -p "/opt/$1" -c conda-forge postgresql=18 pgvector
		ln -sf "/opt/$1/bin/postgres" "/usr/local/bin/$1"
		;;
	postgres-17)
		micromamba create -y -q -p "/opt/$1" -c conda-forge postgresql=17
		ln -sf "/opt/$1/bin/postgres" "/usr/local/bin/$1"
		;;
	node)
		micromamba create -y -q -p /opt/node -c conda-forge 'nodejs>=26'
		ln -sf /opt/node/bin/node /opt/node/bin/npm /usr/local/bin
		;;
	node-programs) install_modules test/programs/node ;;
	pebble) GOBIN=/usr/local/bin go install github.com/letsencrypt/pebble/v2/cmd/pebble@$pebble_release ;;
	rclone) install_conda rclone 'rclone>=1.68' ;;
	redis-8)
		micromamba create -y -q -p "/opt/$1" -c conda-forge redis-server=8
		ln -sf "/opt/$1/bin/redis-server" "/usr/local/bin/$1"
		;;
	release-modules) download_release_modules ;;
	restic) install_conda restic restic=0.18.1 ;;
	valkey-server)
		install_conda valkey-server valkey-server=9
		ln -sf /opt/valkey-server/bin/valkey-cli /usr/local/bin
		;;
	esac
}

if [ "${1-}" = --packages ]; then
	shift
	for program; do
		debian_packages "$program"
	done
	exit 0
fi

dry_run=false
if [ "${1-}" = --dry-run ]; then
	dry_run=true
	shift
fi

# Parts of the tests run side by side, and apt does not wait for another apt.
exec 9<tools/install.sh
flock 9

missing=
packages=
for program in $(printf '%s\n' "$@" | awk '!seen[$0]++'); do
	is_installed "$program" && continue
	missing="$missing $program"
	for package in $(debian_packages "$program"); do
		packages="$packages $package"
	done
done
[ -n "$missing" ] || exit 0

echo "tools/install.sh will install:"
[ -z "$packages" ] || echo "  Debian's packages$packages"
for program in $missing; do
	other_source "$program" | sed 's/^/  /'
done
! $dry_run || exit 0

for program in $missing; do
	if other_source "$program" | grep -q micromamba && ! command -v micromamba >/dev/null; then
		echo "$program needs micromamba, which Debian lacks: put bin/micromamba of conda-forge's package micromamba into /usr/local/bin" >&2
		exit 1
	fi
done

# shellcheck disable=SC2086 # these are several words
[ -z "$packages" ] || install_debian $packages 9<&-
for program in $missing; do
	for unit in $(units "$program"); do
		! command -v systemctl >/dev/null || systemctl disable "$unit"
	done
	[ -z "$(other_source "$program")" ] || install_other "$program" 9<&-
done
