package heap

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// flagsAt returns the kernel's flags of the mapping with the address.
func flagsAt(t *testing.T, address uintptr) []string {
	mappings, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	within := false
	for line := range strings.Lines(string(mappings)) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x ", &from, &to); err == nil {
			within = from <= address && address < to
		} else if flags, ok := strings.CutPrefix(line, "VmFlags:"); ok && within {
			return strings.Fields(flags)
		}
	}
	return nil
}

// This fails if a release of Go maps its free memory anew, or does not use it first.
func TestAdviceHoldsForLaterAllocations(t *testing.T) {
	const size = 16 * chunkSize
	before := readUsage().held
	pages := reserve(size)
	if held := readUsage().held; held > before+size/4 {
		t.Errorf("the reservation holds %d bytes", held-before)
	}
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		return // this kernel takes no advice
	}
	pages.enable()
	later := make([]byte, size/2)
	address := reflect.ValueOf(&later[len(later)/2]).Pointer()
	if flags := flagsAt(t, address); !slices.Contains(flags, "hg") {
		t.Errorf("enabled: flags %v", flags)
	}
	pages.disable()
	if flags := flagsAt(t, address); !slices.Contains(flags, "nh") {
		t.Errorf("disabled: flags %v", flags)
	}
	runtime.KeepAlive(later)
}
