package libvirttest

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// kernelRoot returns the directory into which tools/install.sh unpacks the guests' kernel.
func kernelRoot() string {
	cache, _ := os.UserCacheDir() // without one, no kernel is found
	return filepath.Join(cache, "as-guest-kernel")
}

func kernelPattern() string { return kernelRoot() + "/boot/vmlinuz-*-cloud-*" }

// cmdline has what makes the kernel boot fast without hardware support.
const cmdline = "console=ttyS0 quiet panic=-1 " +
	"cryptomgr.notests mitigations=off no_timer_check lpj=4000000 tsc=reliable nokaslr"

//go:embed guest-init.sh
var guestInit string

// modules are the drivers of a guest, in the order in which they depend on each other.
var modules = strings.Fields(`virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk
	failover net_failover virtio_net cdrom isofs button evdev virtio_balloon pvpanic pvpanic_mmio`)

// cdromModules are loaded only for RunGuest.
var cdromModules = strings.Fields("scsi_common scsi_mod virtio_scsi sr_mod")

// guest returns a kernel and an initial file system, which is a whole small machine. It takes its address from its user data or
// DHCP, and serves the files of its user data on port 8080. A request of /cgi-bin/fill uses up its memory.
func guest() (kernel, initrd []byte, err error) {
	kernels, err := filepath.Glob(kernelPattern())
	if err != nil || len(kernels) == 0 {
		return nil, nil, errors.New("no kernel matches " + kernelPattern())
	}
	if kernel, err = os.ReadFile(kernels[0]); err != nil {
		return nil, nil, err
	}
	busybox, err := os.ReadFile("/bin/busybox")
	if err != nil {
		return nil, nil, err
	}
	var a archive
	for _, directory := range []string{"bin", "dev", "etc", "etc/acpi", "etc/acpi/PWRF", "modules", "proc", "sys"} {
		a.add(directory, fs.ModeDir|0o755, nil)
	}
	a.add("bin/busybox", 0o755, busybox)
	const programs = "acpid cat cp httpd ifconfig insmod ip mkdir mount poweroff sed sh sleep tail udhcpc"
	for _, program := range strings.Fields(programs) {
		a.add("bin/"+program, fs.ModeSymlink|0o777, []byte("busybox"))
	}
	a.add("init", 0o755, []byte(guestInit))
	a.add("lease", 0o755, []byte("#!/bin/sh\n[ -z \"$ip\" ] || ifconfig \"$interface\" \"$ip\" netmask \"$subnet\"\n"+
		"[ -z \"$router\" ] || ip route add default via \"$router\"\n"))
	a.add("fill", 0o755, []byte("#!/bin/sh\ntail /dev/zero\n")) // it keeps the last line, which never ends
	a.add("etc/acpi/PWRF/00000080", 0o755, []byte("#!/bin/sh\npoweroff -f\n"))
	a.add("modules/order", 0o644, []byte(strings.Join(modules, "\n")))
	a.add("modules/for-cdrom", 0o644, []byte(strings.Join(cdromModules, "\n")))
	modules := slices.Concat(modules, cdromModules)
	version := strings.TrimPrefix(filepath.Base(kernels[0]), "vmlinuz-")
	found := 0
	err = filepath.WalkDir(kernelRoot()+"/lib/modules/"+version+"/kernel", func(path string, d fs.DirEntry, err error) error {
		name, isModule := strings.CutSuffix(filepath.Base(path), ".ko")
		if err != nil || !isModule || !slices.Contains(modules, strings.ReplaceAll(name, "-", "_")) {
			return err
		}
		content, err := os.ReadFile(path)
		a.add("modules/"+strings.ReplaceAll(name, "-", "_")+".ko", 0o644, content)
		found++
		return err
	})
	if err == nil && found != len(modules) {
		err = fmt.Errorf("kernel %s has %d of %d modules", version, found, len(modules))
	}
	a.add("TRAILER!!!", 0, nil)
	return kernel, a.Bytes(), err
}

// archive is a cpio archive of the kind that kernels unpack.
type archive struct {
	bytes.Buffer
	files int
}

func (a *archive) add(name string, mode fs.FileMode, content []byte) {
	kind := 0o100000 // a file
	switch {
	case mode.IsDir():
		kind = 0o040000
	case mode&fs.ModeSymlink != 0:
		kind = 0o120000
	}
	a.files++
	fmt.Fprintf(a, "070701%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%s\x00",
		a.files, kind|int(mode.Perm()), 0, 0, 1, 0, len(content), 0, 0, 0, 0, len(name)+1, 0, name)
	a.pad()
	a.Write(content)
	a.pad()
}

func (a *archive) pad() {
	for a.Len()%4 != 0 {
		a.WriteByte(0)
	}
}
