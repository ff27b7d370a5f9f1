package docker

import (
	"syscall"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// wantUsageOfThisMachine compares the totals with the kernel's. path is on the disk that was measured.
func wantUsageOfThisMachine(t *testing.T, u providers.HostUsage, path string) {
	t.Helper()
	var system syscall.Sysinfo_t
	var disk syscall.Statfs_t
	orPanic(0, syscall.Sysinfo(&system))
	orPanic(0, syscall.Statfs(path, &disk))
	size := int64(disk.Blocks-disk.Bfree+disk.Bavail) * disk.Bsize
	if u.MemoryTotalBytes != int64(system.Totalram)*int64(system.Unit) || u.MemoryUsedBytes <= 0 {
		t.Errorf("%+v, with %d bytes of memory", u, system.Totalram)
	}
	if u.DiskTotalBytes < size/2 || u.DiskTotalBytes > size*2 || u.DiskUsedBytes <= 0 { // others write, too
		t.Errorf("%+v, with a disk of %d bytes", u, size)
	}
}

func TestAHostIsMeasuredAndKeepsNothingOfIt(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	usage := orPanic(p.MeasureHost(t.Context(), testHost))
	wantUsageOfThisMachine(t, usage, orPanic(d.Client.Info(t.Context(), client.InfoOptions{})).Info.DockerRootDir)
	e := p.engines[testHost]
	if orPanic(e.findImage(t.Context(), meterName)) != nil || orPanic(e.inspect(t.Context(), meterName)) != nil {
		t.Error("the meter has left its image or its container")
	}
}

func TestUsageCountsNeitherIdleTimeNorCaches(t *testing.T) {
	var o meterOutput
	copy(o.StatBefore[:], "cpu  100 0 100 1000 50 0 0 0 40 0\ncpu0 1 1 1 1\n")
	copy(o.StatAfter[:], "cpu  120 0 105 1070 55 0 0 0 60 0\ncpu0 2 2 2 2\n")
	copy(o.Meminfo[:], "MemTotal:  4096 kB\nMemFree:  100 kB\nMemAvailable:  3072 kB\n")
	o.Disk.BlockSize = 10
	o.Disk.Blocks = 100
	o.Disk.Free = 40
	o.Disk.Available = 35
	want := providers.HostUsage{CPUPercent: 25, MemoryUsedBytes: 1 << 20, MemoryTotalBytes: 4 << 20, DiskUsedBytes: 600, DiskTotalBytes: 950}
	if got := orPanic(o.usage()); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if _, err := new(meterOutput).usage(); err == nil {
		t.Error("an empty output counts as a measurement")
	}
}
