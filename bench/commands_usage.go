package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"
)

// usage is what one command has cost. The client's figures are 0 for an HTTP request, which this process makes.
type usage struct {
	Millis       float64 `json:"ms"`
	ClientMillis float64 `json:"clientCpuMs,omitempty"`
	ClientMiB    float64 `json:"clientPeakMiB,omitempty"`
	NodeMillis   float64 `json:"nodeCpuMs"`
	NodeMiB      float64 `json:"nodePeakMiB"`
}

func (u usage) cpuMillis() float64 { return u.ClientMillis + u.NodeMillis }

// runClient runs a program, and returns both of its outputs.
func runClient(c *exec.Cmd) (usage, []byte, error) {
	debug.FreeOSMemory()
	if err := resetPeak(os.Getpid()); err != nil { // a child starts with the peak of its parent
		return usage{}, nil, err
	}
	start := time.Now()
	out, err := c.CombinedOutput()
	if err != nil {
		return usage{}, nil, fmt.Errorf("%s: %w: %s", c, err, out[max(0, len(out)-2000):])
	}
	used, _ := c.ProcessState.SysUsage().(*syscall.Rusage)
	cpu := c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	return usage{Millis: milliseconds(time.Since(start)), ClientMillis: milliseconds(cpu), ClientMiB: float64(used.Maxrss) / 1024}, out, nil
}

// withNodeUsage adds what the node uses during a call, its background work included.
func (s *singleNode) withNodeUsage(call func() (usage, error)) (usage, error) {
	pid := s.node.Pid()
	if err := resetPeak(pid); err != nil {
		return usage{}, err
	}
	before, err := exactCPUTime(pid)
	if err != nil {
		return usage{}, err
	}
	u, err := call()
	if err != nil {
		return usage{}, err
	}
	after, err := exactCPUTime(pid)
	if err != nil {
		return usage{}, err
	}
	u.NodeMillis = milliseconds(after - before)
	u.NodeMiB, err = peakMiB(pid)
	return u, err
}

// exactCPUTime is cpuTime in nanoseconds. The clock's id is that of clock_getcpuclockid(3).
func exactCPUTime(pid int) (time.Duration, error) {
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|2), &t)
	return time.Duration(t.Nano()), err
}

// resetPeak sets the peak of a process's resident memory to the present value.
func resetPeak(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}

func peakMiB(pid int) (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, value, _ := bytes.Cut(status, []byte("VmHWM:"))
	var kib float64
	_, err = fmt.Sscan(string(value), &kib)
	return kib / 1024, err
}

// printCommands prints a line for each command, with its costs at both sizes.
func (r *report) printCommands(out io.Writer) {
	if len(r.Commands) == 0 {
		return
	}
	fmt.Fprintf(out, "\nCosts at the usual size, and at ten times that. \"!\" marks a growth of over %d times.\n", growthLimit)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "usual size\tinterface\tclient CPU, ms\tclient peak, MiB\tnode CPU, ms\tnode peak, MiB\tcommand")
	for _, c := range r.Commands {
		a, b := c.Usual, c.Tenfold
		fmt.Fprintln(w, strings.Join([]string{
			fmt.Sprint(c.Size, " ", c.Axis), c.Interface,
			growthCell(a.ClientMillis, b.ClientMillis), growthCell(a.ClientMiB, b.ClientMiB),
			growthCell(a.NodeMillis, b.NodeMillis), growthCell(a.NodeMiB, b.NodeMiB), c.Command,
		}, "\t"))
	}
	w.Flush()
}

func growthCell(usual, tenfold float64) string {
	if usual == 0 {
		return "-"
	}
	text := fmt.Sprintf("%.0f → %.0f, %.1f ×", usual, tenfold, tenfold/usual)
	if tenfold > growthLimit*usual {
		text += " !"
	}
	return text
}
