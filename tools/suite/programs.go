package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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

// brought are the programs that others depend on, so that a fresh machine may have them although a part does not name them.
var brought = words("curl dnsmasq gcc ip iptables man mkfs.ext4 nft node openssl ps python3 ssh sudo systemctl tini")

// hideUnnamed fills the directory, which is for the front of PATH, with a failing stand-in for each installed program that
// only other parts name. So a test fails as it would on a fresh machine, however it starts the program.
func hideUnnamed(directory string, p part) error {
	if err := errors.Join(os.RemoveAll(directory), os.MkdirAll(directory, 0o755)); err != nil {
		return err
	}
	for _, other := range allParts() {
		for _, program := range other.programs {
			_, err := exec.LookPath(program)
			if err != nil || slices.Contains(p.programs, program) || slices.Contains(brought, program) {
				continue
			}
			script := fmt.Sprintf("#!/bin/sh\necho 'part %s does not name %s: add it in tools/suite' >&2\nexit 127\n", p.name, program)
			if err := os.WriteFile(filepath.Join(directory, program), []byte(script), 0o755); err != nil {
				return err
			}
		}
	}
	return nil
}
