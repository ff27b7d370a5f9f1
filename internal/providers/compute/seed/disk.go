// Package seed writes the disk from which cloud-init in a virtual machine reads its name, network and user data.
package seed

import (
	"encoding/binary"
	"slices"
	"strings"
)

const (
	sectorSize    = 2048
	pathTable     = 18 // sectors; those before belong to the volume descriptors
	rootDirectory = 20
	firstFile     = 21
)

// Disk returns an ISO 9660 image with the files that cloud-init reads from a disk named cidata. Its data source is
// NoCloud. Without a network configuration, cloud-init uses DHCP.
func Disk(instance, userData, networkConfig, vendorData string) []byte {
	type file struct{ name, content string }
	files := []file{ // in the order of their names
		{"META-DATA.;1", "instance-id: " + instance + "\nlocal-hostname: " + instance + "\n"},
		{"USER-DATA.;1", userData},
	}
	if networkConfig != "" {
		files = slices.Insert(files, 1, file{"NETWORK-CONFIG.;1", networkConfig})
	}
	if vendorData != "" {
		files = append(files, file{"VENDOR-DATA.;1", vendorData})
	}
	image := make([]byte, firstFile*sectorSize)
	directory := slices.Concat(directoryRecord("\x00", rootDirectory, sectorSize, true), // itself and its parent
		directoryRecord("\x01", rootDirectory, sectorSize, true))
	for _, f := range files {
		directory = append(directory, directoryRecord(f.name, len(image)/sectorSize, len(f.content), false)...)
		sectors := (len(f.content) + sectorSize - 1) / sectorSize
		image = append(image, f.content...)
		image = append(image, make([]byte, sectors*sectorSize-len(f.content))...)
	}
	copy(image[rootDirectory*sectorSize:], directory)
	copy(image[16*sectorSize:], volumeDescriptor(len(image)/sectorSize))
	copy(image[17*sectorSize:], "\xffCD001\x01") // the last descriptor
	little, big := []byte{1, 0, rootDirectory, 0, 0, 0, 1, 0, 0, 0}, []byte{1, 0, 0, 0, 0, rootDirectory, 0, 1, 0, 0}
	copy(image[pathTable*sectorSize:], little)
	copy(image[(pathTable+1)*sectorSize:], big)
	return image
}

// volumeDescriptor returns the primary volume descriptor. The standard gives most numbers in both byte orders.
func volumeDescriptor(sectors int) []byte {
	d := make([]byte, sectorSize)
	copy(d, "\x01CD001\x01")
	copy(d[8:], strings.Repeat(" ", 32)+"cidata"+strings.Repeat(" ", 26))
	both32(d[80:], sectors)
	both16(d[120:], 1) // volumes in the set
	both16(d[124:], 1) // number of this one
	both16(d[128:], sectorSize)
	both32(d[132:], 10) // size of the path table
	binary.LittleEndian.PutUint32(d[140:], pathTable)
	binary.BigEndian.PutUint32(d[148:], pathTable+1)
	copy(d[156:], directoryRecord("\x00", rootDirectory, sectorSize, true))
	copy(d[190:813], strings.Repeat(" ", 623)) // names of publishers and files
	for date := range 4 {
		copy(d[813+17*date:], strings.Repeat("0", 16))
	}
	d[881] = 1
	return d
}

func directoryRecord(name string, sector, size int, isDirectory bool) []byte {
	r := make([]byte, (33+len(name)+1)/2*2)
	r[0] = byte(len(r))
	both32(r[2:], sector)
	both32(r[10:], size)
	if isDirectory {
		r[25] = 2
	}
	both16(r[28:], 1)
	r[32] = byte(len(name))
	copy(r[33:], name)
	return r
}

func both16(b []byte, n int) {
	binary.LittleEndian.PutUint16(b, uint16(n))
	binary.BigEndian.PutUint16(b[2:], uint16(n))
}

func both32(b []byte, n int) {
	binary.LittleEndian.PutUint32(b, uint32(n))
	binary.BigEndian.PutUint32(b[4:], uint32(n))
}
