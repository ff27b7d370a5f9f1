package libvirttest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

const (
	// PoolDirectory is where a host has its images.
	PoolDirectory = "/var/lib/libvirt/images"
	// Image is a volume that guests boot from.
	Image = "guest.img"
)

var guestPrograms = []string{
	"libvirtd", "qemu-system-x86_64", "qemu-img", "dnsmasq", "tini", "busybox", "virsh", "mkfs.vfat", "mcopy", "syslinux",
}

// MissingForGuests returns why no guests can boot here, or "".
func MissingForGuests() string {
	for _, program := range guestPrograms {
		if _, err := exec.LookPath(program); err != nil {
			return program + " is not installed"
		}
	}
	if kernels, _ := filepath.Glob(kernelPattern()); len(kernels) == 0 {
		return "there is no kernel " + kernelPattern()
	}
	if os.Geteuid() != 0 {
		return "hosts with libvirt need root"
	}
	return ""
}

// NeedGuests skips the test if no guests can boot here.
func NeedGuests(t testing.TB) {
	t.Helper()
	tier.NeedNamed(t, "guest-kernel")
	for _, program := range guestPrograms {
		tier.NeedNamed(t, program)
	}
	if reason := MissingForGuests(); reason != "" {
		t.Skip("NOT TESTED: ", reason, "; see tools/install.sh")
	}
}

// AddGuestImage gives the host a storage pool with the image.
func (h *Host) AddGuestImage() error {
	directory := h.Path("lib/images")
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return err
	}
	if err := makeImage(filepath.Join(directory, Image)); err != nil {
		return err
	}
	return h.virsh("pool-define-as default dir --target " + PoolDirectory + "; pool-start default; pool-autostart default")
}

// bootConfig is what the boot loader reads.
const bootConfig = "SERIAL 0\nDEFAULT guest\nLABEL guest\n KERNEL vmlinuz\n INITRD initrd\n APPEND " + cmdline + "\n"

// makeImage makes a disk with a boot loader and a guest.
func makeImage(file string) error {
	kernel, initrd, err := guest()
	if err != nil {
		return err
	}
	parts, err := os.MkdirTemp("", "as-guest-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(parts) }()
	for name, content := range map[string][]byte{
		"vmlinuz": kernel, "initrd": initrd, "syslinux.cfg": []byte(bootConfig), "disk": make([]byte, 24<<20),
	} {
		if err := os.WriteFile(filepath.Join(parts, name), content, 0o644); err != nil {
			return err
		}
	}
	for _, step := range []*exec.Cmd{
		exec.Command("mkfs.vfat", "disk"),
		exec.Command("mcopy", "-i", "disk", "vmlinuz", "initrd", "syslinux.cfg", "::"),
		exec.Command("syslinux", "--install", "disk"),
		exec.Command("cp", "--sparse=always", "disk", file),
	} {
		step.Dir = parts
		if out, err := step.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", strings.Join(step.Args, " "), err, out)
		}
	}
	return nil
}

// AddNetwork gives the guests of the host the network asnet, 198.18.NUMBER.0/24.
func (h *Host) AddNetwork(number int) error {
	network := fmt.Sprintf(`<network><name>asnet</name><forward mode="open"/><bridge name="asbr0" stp="off"/>
		<ip address="198.18.%d.1" netmask="255.255.255.0">
			<dhcp><range start="198.18.%[1]d.10" end="198.18.%[1]d.250"/></dhcp>
		</ip></network>`, number)
	if err := os.WriteFile(h.Path("etc/asnet.xml"), []byte(network), 0o644); err != nil {
		return err
	}
	return h.virsh("net-create /etc/libvirt/asnet.xml")
}

func (h *Host) virsh(command string) error {
	var output bytes.Buffer
	virsh := h.Command("virsh", "-c", "qemu:///system", command)
	virsh.Stdout, virsh.Stderr = &output, &output
	if err := virsh.Run(); err != nil {
		return fmt.Errorf("virsh %s: %w: %s", command, err, output.Bytes())
	}
	return nil
}
