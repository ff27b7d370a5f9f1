package cgroup

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestAContainersGroupIsFoundByItsID(t *testing.T) {
	for name, test := range map[string]struct {
		account, memory string
		isFound         bool
	}{
		"Docker with systemd":  {"system.slice/docker-c1.scope", "system.slice/docker-c1.scope", true},
		"Docker with cgroupfs": {"docker/c1", "docker/c1", true},
		"version 1":            {"cpuacct/docker/c1", "memory/docker/c1", true},
		"Podman with systemd":  {"machine.slice/libpod-c1.scope", "machine.slice/libpod-c1.scope", true},
		"Podman with cgroupfs": {"libpod_parent/libpod-c1", "libpod_parent/libpod-c1", true},
		"Podman's monitor":     {"machine.slice/libpod-conmon-c1.scope", "machine.slice/libpod-conmon-c1.scope", false},
		"another container":    {"docker/c12", "docker/c12", false},
	} {
		mount := t.TempDir()
		err := os.CopyFS(mount, fstest.MapFS{
			test.account + "/cpu.stat":             {Data: []byte("usage_usec 1")},
			test.account + "/cpuacct.usage":        {Data: []byte("1")},
			test.memory + "/memory.current":        {Data: []byte("1")},
			test.memory + "/memory.usage_in_bytes": {Data: []byte("1")},
			test.memory + "/memory.stat":           {},
		})
		if err != nil {
			t.Fatal(err)
		}
		g := OfContainer(mount, "c1")
		if (g != nil) != test.isFound {
			t.Errorf("%s: found %+v", name, g)
		}
		if g != nil && g.Memory != filepath.Join(mount, test.memory) {
			t.Errorf("%s: found %+v, want %s", name, g, test.memory)
		}
	}
}
