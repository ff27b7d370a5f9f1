package heap

import (
	"math"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// mostReserved is the heap of a busy leader with a million instances.
	mostReserved = 4 << 30
	// chunkSize bounds the memory that the reservation touches: Go clears a whole allocation if
	// any of its pages was used before.
	chunkSize = 8 << 20
)

// hugePages has the addresses of the chunks of the heap that may get transparent huge pages.
// DESIGN.md says why and how.
type hugePages []uintptr

// reserveHugePages makes Go map the addresses into which the heap will grow, and asks for huge
// pages there. That takes no memory. It returns nil if huge pages are not to be used.
func reserveHugePages() hugePages {
	var system unix.Sysinfo_t
	if !wantsHugePages() || !addressesAreFree() || unix.Sysinfo(&system) != nil {
		return nil
	}
	pages := reserve(min(mostReserved, uint64(system.Totalram)*uint64(system.Unit)/4))
	pages.enable()
	return pages
}

// reserve allocates chunks and frees them again. Go keeps their addresses and uses them first.
func reserve(size uint64) (pages hugePages) {
	defer debug.FreeOSMemory()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	chunks := make([][]byte, size/chunkSize)
	for n := range chunks {
		chunks[n] = make([]byte, chunkSize)
		pages = append(pages, reflect.ValueOf(chunks[n]).Pointer())
	}
	runtime.KeepAlive(chunks)
	return pages
}

// wantsHugePages reports whether the system has huge pages and nothing speaks against them. Go does
// not count the unused part of a huge page towards GOMEMLIMIT. The race detector needs memory for
// every address.
func wantsHugePages() bool {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || strings.Contains(string(mode), "[never]") {
		return false
	}
	if build, ok := debug.ReadBuildInfo(); ok && slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return false
	}
	return os.Getenv("GOMEMLIMIT") == "" && !strings.Contains(os.Getenv("GODEBUG"), "disablethp=1")
}

// addressesAreFree reports whether unused addresses count towards no limit. They do with strict
// overcommit accounting, RLIMIT_AS and RLIMIT_DATA.
func addressesAreFree() bool {
	const flags = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE
	probe, err := unix.Mmap(-1, 0, min(1<<42, math.MaxInt), unix.PROT_READ|unix.PROT_WRITE, flags)
	return err == nil && unix.Munmap(probe) == nil
}

func (p hugePages) enable()  { p.advise(unix.MADV_HUGEPAGE) }
func (p hugePages) disable() { p.advise(unix.MADV_NOHUGEPAGE) }

func (p hugePages) advise(advice uintptr) {
	for _, address := range p {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, address, chunkSize, advice) // a refusal costs only speed
	}
}
