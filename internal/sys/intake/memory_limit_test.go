package intake

import (
	"testing"
	"testing/fstest"
)

func TestMemoryIsTheLeastOfMachineAndCgroups(t *testing.T) {
	for name, c := range map[string]struct {
		cgroups, file, limit string
		want                 int64
	}{
		"no limit":          {"0::/a/b", "a/b/memory.max", "max", 4096},
		"own cgroup":        {"0::/a/b", "a/b/memory.max", "100", 100},
		"parent":            {"0::/a/b", "a/memory.max", "100", 100},
		"sibling":           {"0::/a/b", "a/c/memory.max", "100", 4096},
		"container":         {"0::/", "memory.max", "100", 100},
		"version 1":         {"5:cpu:/\n4:memory:/a\n0::/", "memory/a/memory.limit_in_bytes", "100", 100},
		"container of 1":    {"4:memory:/docker/a", "memory/memory.limit_in_bytes", "100", 100},
		"above the machine": {"4:memory:/", "memory/memory.limit_in_bytes", "9223372036854771712", 4096},
	} {
		got := systemMemory(fstest.MapFS{
			"proc/meminfo":            {Data: []byte("MemTotal:  4 kB\nMemFree:  1 kB\n")},
			"proc/self/cgroup":        {Data: []byte(c.cgroups + "\n")},
			"sys/fs/cgroup/" + c.file: {Data: []byte(c.limit + "\n")},
		})
		if got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
