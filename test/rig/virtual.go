package rig

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

//go:embed virtual.sh
var virtualScript string

const (
	// VirtualLogin is the virtual machine as an argument of "asctl cluster up".
	VirtualLogin = "root@127.0.0.1"
	// VirtualTimeout is Timeout for a machine whose CPU is emulated. Its speed varies by more than a factor of two.
	VirtualTimeout = 12 * time.Minute

	consoleFile = "/root/console"
	// With norandmaps, a library has the same address in each process, so QEMU translates its code only once.
	// With highres=off, the short sleeps of Go's runtime last a tick; otherwise their interrupts take most of the CPU.
	kernelArguments = "root=/dev/vda rw console=ttyS0 quiet norandmaps highres=off mitigations=off init_on_alloc=0 " +
		"preempt=none cryptomgr.notests tsc=reliable no_timer_check systemd.ssh_auto=no"
)

// VirtualPrograms is Programs for StartVirtual.
var VirtualPrograms = map[string]string{
	"busybox": "busybox-static", "curl": "curl", "dnsmasq": "dnsmasq-base", "docker-registry": "docker-registry",
	"haproxy": "haproxy", "ip": "iproute2", "mkfs.ext4": "e2fsprogs", "mmdebstrap": "mmdebstrap",
	"qemu-system-x86_64": "qemu-system-x86", "ssh": "openssh-client", "systemctl": "systemd",
}

// Virtual is a host with a kernel of its own, cgroup v2, AppArmor and containerd's image store. QEMU emulates it in
// software, in the network of You, which has only the loopback interface.
type Virtual struct {
	// You has asctl and asserver, and runs DNS and the registries. There, "ssh h1" logs in to the host.
	You *Machine

	qemu *exec.Cmd
}

// StartVirtual boots the host. It can pull RelayImage and the other official images. The caller must close it. The
// first call on a computer takes minutes, and needs a mirror of Debian.
func StartVirtual(ctx context.Context, binaries Binaries, images ...string) (*Virtual, error) {
	system, err := debian13(ctx)
	if err != nil {
		return nil, err
	}
	files, err := cached("virtual", debian13Script+virtualScript, func(directory string) error {
		return buildSystem(ctx, virtualScript, directory, system)
	})
	if err != nil {
		return nil, err
	}
	you, err := Boot(ctx, "you")
	if err != nil {
		return nil, err
	}
	v := &Virtual{You: you}
	if err := v.powerOn(files); err != nil {
		you.PowerOff()
		return nil, err
	}
	if err := v.prepare(ctx, files, binaries, images); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// powerOn starts QEMU. What the host writes outlasts its reboots, and never reaches the cached disk.
func (v *Virtual) powerOn(files string) error {
	console, err := os.Create(v.You.Path(consoleFile))
	if err != nil {
		return err
	}
	defer console.Close()
	network := "user,model=virtio-net-pci,ipv6=off"
	for _, port := range []int{22, 80, 443, 7400, 7480} {
		network += fmt.Sprintf(",hostfwd=tcp:127.0.0.1:%d-:%[1]d", port)
	}
	// A second CPU would need memory barriers, and spin whenever a busy computer pauses the first.
	// Westmere has no AVX, which is slower in emulation than the code that programs use without it.
	v.qemu = exec.Command("qemu-system-x86_64", "-nodefaults", "-display", "none", "-serial", "stdio",
		"-accel", "tcg", "-cpu", "Westmere", "-m", "3G", "-device", "virtio-rng-pci", "-nic", network,
		"-drive", "file=disk,format=raw,if=virtio,snapshot=on", "-kernel", "vmlinuz", "-initrd", "initrd",
		"-append", kernelArguments)
	v.qemu.Dir = files
	v.qemu.Stdout = console
	v.qemu.Stderr = console
	v.qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return v.You.InNetwork(v.qemu.Start)
}

// sshConfig lets the tests' commands share one connection. asctl, which uses the address, opens its own.
const sshConfig = `StrictHostKeyChecking accept-new
Host h1
	HostName 127.0.0.1
	ConnectTimeout 20
	ServerAliveInterval 20
	ControlMaster auto
	ControlPath /run/ssh-h1
	ControlPersist yes
`

func (v *Virtual) prepare(ctx context.Context, files string, binaries Binaries, images []string) error {
	if _, err := v.You.Run(ctx, servicesScript, RegistryLogin, "lo"); err != nil {
		return err
	}
	registry := &Rig{Services: v.You}
	err := errors.Join(
		registry.PushOfficial(ctx, RelayImage),
		registry.PushOfficial(ctx, images...),
		binaries.install(v.You),
		os.MkdirAll(v.You.Path("/root/.ssh"), 0o700),
		os.WriteFile(v.You.Path("/root/.ssh/config"), []byte(sshConfig), 0o600),
		v.You.Copy(filepath.Join(files, "key"), "/root/.ssh/id_ed25519"))
	if err != nil {
		return err
	}
	if err := v.awaitBoot(ctx); err != nil {
		return err
	}
	// Docker has read TrustStore already, but reads this directory at each pull.
	_, err = v.You.Run(ctx, `ssh h1 'cat >`+TrustStore+`
		for name in docker.io registry-1.docker.io; do
			install -D `+TrustStore+` /etc/docker/certs.d/$name/ca.crt
		done' </srv/ca.pem`)
	return err
}

func (v *Virtual) awaitBoot(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, VirtualTimeout)
	defer cancel()
	err := RetrySlowly(ctx, func() error {
		_, err := v.Run(ctx, "test ! -e /run/rebooting; systemctl is-system-running --wait || ! systemctl --failed")
		return err
	})
	if err != nil {
		console, _ := os.ReadFile(v.You.Path(consoleFile))
		return fmt.Errorf("boot the virtual machine: %w\n%s", err, console)
	}
	return nil
}

// Run runs a script as root on the host until its first failure, and returns its output. An error includes the output.
func (v *Virtual) Run(ctx context.Context, script string) (string, error) {
	return v.You.Run(ctx, `ssh h1 "set -e; $1"`, script)
}

// Reboot shuts the host down in order, and returns when it has started all its units again.
func (v *Virtual) Reboot(ctx context.Context) error {
	// The delay lets the command return before its connection closes.
	const script = "touch /run/rebooting; systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl reboot"
	if _, err := v.Run(ctx, script); err != nil {
		return err
	}
	return v.awaitBoot(ctx)
}

// Close powers off both machines.
func (v *Virtual) Close() {
	_ = v.qemu.Process.Kill()
	_ = v.qemu.Wait()
	v.You.PowerOff()
}

// RetrySlowly is Retry for a virtual machine, which frequent checks would keep from its work.
func RetrySlowly(ctx context.Context, check func() error) error {
	return retry(ctx, VirtualTimeout, 5*time.Second, check)
}
