package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Sets of programs, by their names in tools/install.sh.
const (
	engines   = "dockerd iptables nft ip tini busybox haproxy docker-registry docker-compose ssh sshd restic rclone ps"
	rig       = engines + " curl dnsmasq openssl pebble sudo systemctl"
	django    = "gunicorn postgres python3-django python3-psycopg2"
	queues    = "celery python3-rq redis-server tini"
	lxd       = engines + " lxd guest-cloud-init dnsmasq systemctl"
	guests    = "libvirtd virsh qemu-system-x86_64 qemu-img dnsmasq tini ip guest-kernel busybox syslinux mcopy mkfs.vfat"
	packaging = rig + " rpm man"
	releases  = "release-modules"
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

var (
	// basePrograms come with each Debian, or are needed for all targets.
	basePrograms = words("bash cat cp env find fsfreeze git go make mount nsenter prlimit sh sleep tar timeout true umount unshare")
	// brought are the programs that others depend on, so that a fresh machine may have them although a part does not name them.
	brought = words("curl dnsmasq gcc ip iptables man mkfs.ext4 nft node openssl ps python3 ssh sudo systemctl tini")
)

// unnamedBy returns the installed programs that a fresh machine would have only for other parts.
func unnamedBy(p part) []string {
	var all []string
	for _, other := range allParts() {
		all = append(all, other.programs...)
	}
	slices.Sort(all)
	available := slices.Concat(basePrograms, brought, p.programs)
	return slices.DeleteFunc(slices.Compact(all), func(program string) bool {
		_, err := exec.LookPath(program)
		return err != nil || slices.Contains(available, program)
	})
}

// hideUnnamed returns a directory for the front of PATH, with a failing stand-in for each program of unnamedBy. So a test
// fails as it would on a fresh machine, also in a script. Runs share the directory, so it appears whole and never changes.
func hideUnnamed(p part) (string, error) {
	unnamed := unnamedBy(p)
	sum := crc32.ChecksumIEEE([]byte(strings.Join(unnamed, " ")))
	directory, err := filepath.Abs(fmt.Sprintf("%s/.unnamed-%s-%08x", logDirectory, p.name, sum))
	if err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(logDirectory, ".draft-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if err := os.Chmod(draft, 0o755); err != nil { // tests also start programs as other users
		return "", err
	}
	for _, program := range unnamed {
		script := fmt.Sprintf("#!/bin/sh\necho 'part %s does not name %s: add it in tools/suite' >&2\nexit 127\n", p.name, program)
		if err := os.WriteFile(filepath.Join(draft, program), []byte(script), 0o755); err != nil {
			return "", err
		}
	}
	if err := os.Rename(draft, directory); err != nil && !errors.Is(err, os.ErrExist) {
		return "", err
	}
	return directory, nil
}
