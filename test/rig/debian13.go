package rig

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"strconv"
)

//go:embed debian13.sh
var debian13Script string

// startDebian13 finishes the boot once the machine has its network. All enabled units start, as on a server.
const startDebian13 = `
	[ -d /var/lib/cloud/seed/nocloud ] || touch /etc/cloud/cloud-init.disabled
	touch /var/log/dpkg.log # a server has it, and tests compare that directory
	systemctl start multi-user.target`

// BootDebian13 is BootHosts for hosts of Debian 13 without Docker. Their apt can install Docker, keepalived, ufw and
// Incus. The first call on a computer takes minutes, and needs mmdebstrap and a mirror of Debian.
func (r *Rig) BootDebian13(ctx context.Context, numbers ...int) ([]*Machine, error) {
	system, err := debian13(ctx)
	if err != nil {
		return nil, err
	}
	return bootEach(numbers, func(n int) (*Machine, error) { return r.bootHost(ctx, n, disk{system: system}) })
}

// BootDebian13WithDocker is BootDebian13 for hosts whose owner has installed Docker, and has not configured it.
func (r *Rig) BootDebian13WithDocker(ctx context.Context, numbers ...int) ([]*Machine, error) {
	return bootEach(numbers, func(n int) (*Machine, error) {
		hosts, err := r.BootDebian13(ctx, n)
		if err != nil {
			return nil, err
		}
		return hosts[0], hosts[0].Install(ctx, "docker.io", "docker-cli")
	})
}

// RentDebian13 boots a host as a cloud does: cloud-init gets the user data, and you cannot log in.
func (r *Rig) RentDebian13(ctx context.Context, n int, userData string) (*Machine, error) {
	system, err := debian13(ctx)
	if err != nil {
		return nil, err
	}
	m, err := r.connect(ctx, "h"+strconv.Itoa(n), 10+n, disk{system: system})
	if err != nil {
		return nil, err
	}
	_, err = m.Run(ctx, `mkdir -p /var/lib/cloud/seed/nocloud; cd /var/lib/cloud/seed/nocloud
		echo "instance-id: $(cat /etc/machine-id)" >meta-data; printf %s "$1" >user-data`+startDebian13, userData)
	return m, err
}

// Install installs packages on a host of Debian 13.
func (m *Machine) Install(ctx context.Context, packages ...string) error {
	_, err := m.Run(ctx, `apt-get update -q
		DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends "$@"`, packages...)
	return err
}

// BlockApt gives a host of Debian 13 a mirror whose name does not resolve, until unblock is called.
func (m *Machine) BlockApt(ctx context.Context) (unblock func() error, _ error) {
	const file = "/etc/apt/sources.list"
	sources, err := os.ReadFile(m.Path(file))
	if err != nil {
		return nil, err
	}
	_, err = m.Run(ctx, "echo 'deb http://mirror.example.com/debian trixie main' >"+file)
	return func() error { return os.WriteFile(m.Path(file), sources, 0o644) }, err
}

// debian13 returns the directory of that system.
func debian13(ctx context.Context) (string, error) {
	return cached("debian13", debian13Script, func(directory string) error {
		return buildSystem(ctx, debian13Script, directory)
	})
}

// buildSystem runs a script that installs Debian 13 into a directory.
func buildSystem(ctx context.Context, script string, args ...string) error {
	// With its own mounts, a build that is killed leaves no /dev or /proc of this computer in what the next removes.
	// With its own PIDs, it leaves no process.
	c := exec.CommandContext(ctx, "unshare", "--mount-proc", "--pid", "--kill-child", "/bin/sh", "-c", script, "sh")
	c.Args = append(c.Args, args...)
	if output, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("build Debian 13 (\"tools/install.sh mmdebstrap\" installs the tool): %w\n%s", err, output)
	}
	return nil
}
