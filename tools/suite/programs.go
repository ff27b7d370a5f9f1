package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Sets of programs, by their names in tools/install.sh.
const (
	engines   = "dockerd iptables ip tini busybox haproxy docker-registry docker-compose ssh sshd restic rclone ps"
	rig       = engines + " curl dnsmasq openssl pebble sudo systemctl"
	django    = "gunicorn postgres python3-django python3-psycopg2"
	queues    = "celery python3-rq redis-server tini"
	lxd       = engines + " lxd guest-cloud-init dnsmasq systemctl"
	guests    = "libvirtd virsh qemu-system-x86_64 qemu-img dnsmasq tini ip guest-kernel busybox syslinux mcopy mkfs.vfat"
	packaging = rig + " rpm man"
	disks     = "ip nft mkfs.ext4"
	// besideNodes is what the clusters of test/cluster drive.
	besideNodes = engines + " " + django + " curl mkfs.ext4 prometheus"
	servers     = engines + " " + queues + " gunicorn puma uvicorn python3-websockets tomcat nginx php-fpm " +
		"chromium python3-django python3-whitenoise node node-programs python3 openssl"
)

func programs(sets ...string) []string { return words(strings.Join(sets, " ")) }

// withPackages returns the programs and their Debian packages.
func withPackages(programs []string) ([]string, error) {
	if programs == nil {
		return nil, nil
	}
	packages, err := exec.Command(installer, append([]string{"--packages"}, programs...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages of the programs: %w", err)
	}
	return slices.Concat(programs, words(string(packages))), nil
}
