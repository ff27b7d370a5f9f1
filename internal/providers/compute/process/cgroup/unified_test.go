package cgroup

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestVersion2 works on plain files with the names and formats of version 2, since a host has the controllers of one
// version only.
func TestVersion2(t *testing.T) {
	mount := t.TempDir()
	files := func(directory string, contents map[string]string) {
		for name, content := range contents {
			if err := os.WriteFile(filepath.Join(directory, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	parent := filepath.Join(mount, "as")
	group := filepath.Join(parent, "i-1")
	if err := os.MkdirAll(group, 0o700); err != nil {
		t.Fatal(err)
	}
	files(mount, map[string]string{"cgroup.controllers": "cpu memory", "cgroup.subtree_control": ""})
	files(parent, map[string]string{"cgroup.subtree_control": "", "cpu.weight": "100"})
	files(group, map[string]string{
		"cpu.max": "max 100000", "cpu.weight": "100", "memory.max": "max", "cgroup.procs": "",
		"cpu.stat":       "usage_usec 1500000\nuser_usec 1000000\n",
		"memory.current": "5000", "memory.events": "oom 1\noom_kill 0\n",
		"memory.stat": "anon 2000\nshmem 700\ninactive_anon 900\nactive_anon 1700\nunevictable 100\ninactive_file 500\nactive_file 1500\n",
	})
	tree, err := Open(mount, "as")
	if err != nil {
		t.Fatal(err)
	}
	g := tree.Group("i-1")
	if err := g.Join(Limits{CPUMillis: 250, MemoryMiB: 64}); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"as/cgroup.subtree_control": "+cpu +memory", "as/i-1/cgroup.procs": "0",
		"as/i-1/cpu.weight": "25", "as/i-1/cpu.max": "25000 100000", "as/i-1/memory.max": "67108864",
	} {
		if got, err := os.ReadFile(filepath.Join(mount, file)); err != nil || string(got) != want {
			t.Errorf("%s is %q, want %q: %v", file, got, want, err)
		}
	}
	// 0 is a process of another namespace. As an argument of kill, it is the caller's own group.
	if pids, err := g.Processes(); err != nil || len(pids) > 0 {
		t.Errorf("processes %v: %v", pids, err)
	}
	if u, err := g.Usage(); err != nil || u != (Usage{CPU: 1500 * time.Millisecond, Memory: 3000, Anonymous: 2700}) {
		t.Errorf("usage %+v: %v", u, err)
	}
	if g.MemoryKills() != 0 {
		t.Error("out of memory without a kill")
	}
	files(group, map[string]string{"memory.events": "oom 1\noom_kill 1\n"})
	if g.MemoryKills() != 1 || g.StayedBelowLimit() {
		t.Error("a kill was not seen")
	}
}
