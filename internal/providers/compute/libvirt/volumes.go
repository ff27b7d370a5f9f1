package libvirt

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/seed"
)

// The volumes of a domain are named after it.
const (
	diskSuffix     = ".qcow2"
	userDataSuffix = ".user-data"
	logSuffix      = ".log"
)

// maxDisks is the number of empty disks, which are vdc to vdz.
const maxDisks = 24

func emptyDiskSuffix(n int) string { return fmt.Sprintf(".empty-%d", n+1) + diskSuffix }

// ignitionKey is where Ignition looks for its configuration in the firmware's files.
const ignitionKey = "opt/com.coreos/config"

// addVolumes makes the volumes of an instance and adds them to its domain.
func (s *session) addVolumes(d *libvirtxml.Domain, spec providers.MachineSpec, address string) error {
	x, _ := extrasOf(spec) // was validated
	pool, err := s.rpc.StoragePoolLookupByName(s.settings.Pool)
	if err != nil {
		return s.failed(err, "find the storage pool")
	}
	if x.Kernel != "" {
		d.OS.Cmdline = x.Cmdline
		if d.OS.Kernel, err = s.volumePath(pool, x.Kernel); err != nil {
			return err
		}
	}
	if x.Initrd != "" {
		if d.OS.Initrd, err = s.volumePath(pool, x.Initrd); err != nil {
			return err
		}
	}
	d.OS.Type.Machine = x.Machine
	if spec.Image != "" {
		clone, err := s.cloneImage(pool, spec.Image, d.Name+diskSuffix)
		if err != nil {
			return err
		}
		d.Devices.Disks = append(d.Devices.Disks, diskOf("qcow2", clone, "vda"))
	}
	if spec.UserData != "" || address != "" {
		if err := s.addUserData(pool, d, spec, address); err != nil {
			return err
		}
	}
	for n, disk := range spec.Disks {
		empty, err := s.ensureVolume(pool, "qcow2", d.Name+emptyDiskSuffix(n), uint64(disk.SizeGiB)<<30)
		if err != nil {
			return err
		}
		d.Devices.Disks = append(d.Devices.Disks, diskOf("qcow2", empty, "vd"+string(rune('c'+n))))
	}
	log, err := s.ensureVolume(pool, "raw", d.Name+logSuffix, 0)
	if err != nil {
		return err
	}
	d.Devices.Serials = []libvirtxml.DomainSerial{{
		Source: &libvirtxml.DomainChardevSource{Pty: &libvirtxml.DomainChardevSourcePty{}},
		Log:    &libvirtxml.DomainChardevLog{File: log.Key, Append: "on"},
	}}
	return nil
}

// diskOf names the volume by its path. Libvirt's AppArmor profiles have no rule for a disk of type volume, or none for
// its image, so QEMU could not open it.
func diskOf(format string, volume libvirt.StorageVol, device string) libvirtxml.DomainDisk {
	return libvirtxml.DomainDisk{
		Device: "disk",
		Driver: &libvirtxml.DomainDiskDriver{Name: "qemu", Type: format},
		Source: &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{File: volume.Key}},
		Target: &libvirtxml.DomainDiskTarget{Dev: device, Bus: "virtio"},
	}
}

// addUserData gives the domain its user data, as a disk or as a file of the firmware. The disk also has its address.
func (s *session) addUserData(
	pool libvirt.StoragePool, d *libvirtxml.Domain, spec providers.MachineSpec, address string,
) error {
	content := []byte(spec.UserData)
	if s.settings.UserData == userDataNoCloud {
		content = seed.Disk(spec.Instance, spec.UserData, s.Addresses.networkConfig(spec.Instance, address), "")
	}
	volume, err := s.ensureVolume(pool, "raw", d.Name+userDataSuffix, uint64(len(content)))
	if err != nil {
		return err
	}
	// An earlier call may have ended before this.
	if err := s.upload(volume, content); err != nil {
		return s.failed(err, "write volume %s", volume.Name)
	}
	if s.settings.UserData == userDataNoCloud {
		disk := diskOf("raw", volume, "vdb")
		disk.ReadOnly = &libvirtxml.DomainDiskReadOnly{}
		d.Devices.Disks = append(d.Devices.Disks, disk)
		return nil
	}
	d.SysInfo = append(d.SysInfo, libvirtxml.DomainSysInfo{FWCfg: &libvirtxml.DomainSysInfoFWCfg{
		Entry: []libvirtxml.DomainSysInfoEntry{{Name: ignitionKey, File: volume.Key}},
	}})
	return nil
}

// cloneImage makes a volume that has the image's content and stores only what differs from it.
func (s *session) cloneImage(pool libvirt.StoragePool, image, name string) (libvirt.StorageVol, error) {
	base, err := s.volume(pool, image)
	if err != nil {
		return libvirt.StorageVol{}, err
	}
	text, err := s.rpc.StorageVolGetXMLDesc(base, 0)
	var b libvirtxml.StorageVolume
	if err == nil {
		err = xml.Unmarshal([]byte(text), &b)
	}
	if err != nil {
		return libvirt.StorageVol{}, s.failed(err, "read volume %s", image)
	}
	format := "raw"
	if b.Target != nil && b.Target.Format != nil {
		format = b.Target.Format.Type
	}
	clone := libvirtxml.StorageVolume{
		Name: name, Capacity: b.Capacity,
		Target: &libvirtxml.StorageVolumeTarget{
			Format: &libvirtxml.StorageVolumeTargetFormat{Type: "qcow2"}, Compat: "1.1", // for incremental backups
		},
		BackingStore: &libvirtxml.StorageVolumeBackingStore{
			Path: base.Key, Format: &libvirtxml.StorageVolumeTargetFormat{Type: format},
		},
	}
	return s.createVolume(pool, clone)
}

// ensureVolume returns the volume with that name, which is made if there is none.
func (s *session) ensureVolume(pool libvirt.StoragePool, format, name string, size uint64) (libvirt.StorageVol, error) {
	return s.createVolume(pool, libvirtxml.StorageVolume{
		Name: name, Capacity: &libvirtxml.StorageVolumeSize{Value: size},
		Target: &libvirtxml.StorageVolumeTarget{Format: &libvirtxml.StorageVolumeTargetFormat{Type: format}},
	})
}

func (s *session) createVolume(pool libvirt.StoragePool, v libvirtxml.StorageVolume) (libvirt.StorageVol, error) {
	text, err := v.Marshal()
	if err != nil {
		return libvirt.StorageVol{}, err
	}
	made, err := s.rpc.StorageVolCreateXML(pool, text, 0)
	if err == nil {
		return made, nil
	}
	if found, failure := s.rpc.StorageVolLookupByName(pool, v.Name); failure == nil { // an earlier call has made it
		return found, nil
	}
	return made, s.failed(err, "make volume %s", v.Name)
}

// upload writes a volume. Libvirt refuses that while another node writes it, for the same instance.
func (s *session) upload(v libvirt.StorageVol, content []byte) error {
	for deadline := time.Now().Add(2 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		err := s.rpc.StorageVolUpload(v, bytes.NewReader(content), 0, uint64(len(content)), 0)
		if !hasCode(err, libvirt.ErrOperationInvalid) || time.Now().After(deadline) {
			return err
		}
	}
}

// volume returns a volume that a configuration names.
func (s *session) volume(pool libvirt.StoragePool, name string) (libvirt.StorageVol, error) {
	if strings.HasPrefix(name, domainName("i-")) { // it may have the instance's token
		return libvirt.StorageVol{}, invalid("host %s: volume %s belongs to an instance", s.id, name)
	}
	v, err := s.rpc.StorageVolLookupByName(pool, name)
	if hasCode(err, libvirt.ErrNoStorageVol) {
		return v, invalid("host %s: storage pool %s has no volume %s", s.id, pool.Name, name)
	}
	if err != nil {
		return v, s.failed(err, "find volume %s", name)
	}
	return v, nil
}

// checkParts returns an error if the host does not have the network, or a volume that the configuration names.
func (s *session) checkParts(spec providers.MachineSpec) error {
	if network := s.settings.Network.Libvirt; network != "" {
		if _, err := s.rpc.NetworkLookupByName(network); err != nil {
			return s.failed(err, "find the network")
		}
	}
	if bridge := s.settings.Network.Bridge; bridge != "" && s.lacksBridge(bridge) {
		return invalid("host %s: bridge %s does not exist", s.id, bridge)
	}
	pool, err := s.rpc.StoragePoolLookupByName(s.settings.Pool)
	if err != nil {
		return s.failed(err, "find the storage pool")
	}
	x, _ := extrasOf(spec) // was validated
	for _, name := range []string{spec.Image, x.Kernel, x.Initrd} {
		if name == "" {
			continue
		}
		if _, err := s.volume(pool, name); err != nil {
			return err
		}
	}
	return nil
}

// lacksBridge reports whether the host certainly has no such bridge. Some builds of libvirt know only interfaces with a
// configuration file, and its list of devices is up to date only with udev, so both must lack it.
func (s *session) lacksBridge(bridge string) bool {
	if _, err := s.rpc.InterfaceLookupByName(bridge); !hasCode(err, libvirt.ErrNoInterface) {
		return false
	}
	devices, _, err := s.rpc.ConnectListAllNodeDevices(1, uint32(libvirt.ConnectListNodeDevicesCapNet))
	prefix := "net_" + notAlphanumeric.ReplaceAllString(bridge, "_") + "_" // the MAC address follows
	return err == nil && !slices.ContainsFunc(devices, func(d libvirt.NodeDevice) bool {
		return strings.HasPrefix(d.Name, prefix)
	})
}

// notAlphanumeric are the characters that libvirt replaces in the names of devices.
var notAlphanumeric = regexp.MustCompile("[^0-9A-Za-z]")

func (s *session) volumePath(pool libvirt.StoragePool, name string) (string, error) {
	v, err := s.volume(pool, name)
	return v.Key, err
}

// deleteVolumes deletes the volumes that were made for the domain with that name.
func (s *session) deleteVolumes(domain string) error {
	pool, err := s.rpc.StoragePoolLookupByName(s.settings.Pool)
	if hasCode(err, libvirt.ErrNoStoragePool) {
		return nil
	}
	if err != nil {
		return s.failed(err, "find the storage pool")
	}
	suffixes := []string{diskSuffix, userDataSuffix, logSuffix}
	for n := range maxDisks {
		if _, err := s.rpc.StorageVolLookupByName(pool, domain+emptyDiskSuffix(n)); err != nil {
			break // the last ones are deleted first, so that no later one is left
		}
		suffixes = slices.Insert(suffixes, 0, emptyDiskSuffix(n))
	}
	for _, suffix := range suffixes {
		v, err := s.rpc.StorageVolLookupByName(pool, domain+suffix)
		if err == nil {
			err = s.rpc.StorageVolDelete(v, 0)
		}
		if err != nil && !hasCode(err, libvirt.ErrNoStorageVol) {
			return s.failed(err, "delete volume %s%s", domain, suffix)
		}
	}
	return nil
}
