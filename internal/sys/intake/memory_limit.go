package intake

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"
)

// MemoryLimit returns how many bytes the process may use: the least of the machine's memory, the limits of its cgroups
// and GOMEMLIMIT.
func MemoryLimit() int64 { return min(systemMemory(os.DirFS("/")), debug.SetMemoryLimit(-1)) }

func systemMemory(root fs.FS) int64 {
	read := func(name ...string) string {
		content, _ := fs.ReadFile(root, path.Join(name...)) // a missing file sets no limit
		return strings.TrimSpace(string(content))
	}
	least := int64(math.MaxInt64)
	limit := func(number string, unit int64) {
		if n, err := strconv.ParseInt(number, 10, 64); err == nil {
			least = min(least, n*unit)
		}
	}
	if words := strings.Fields(read("proc/meminfo")); len(words) > 1 {
		limit(words[1], 1<<10) // MemTotal
	}
	for line := range strings.SplitSeq(read("proc/self/cgroup"), "\n") {
		_, line, _ = strings.Cut(line, ":")
		controller, group, _ := strings.Cut(line, ":")
		dir := path.Join("sys/fs/cgroup", controller)
		for name := range strings.SplitSeq(group, "/") { // from the root, which in a container is its own cgroup
			dir = path.Join(dir, name)
			limit(read(dir, "memory.max"), 1)
			limit(read(dir, "memory.limit_in_bytes"), 1)
		}
	}
	return least
}
