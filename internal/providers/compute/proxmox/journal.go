package proxmox

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// exit is how a machine's QEMU has ended, by the journal of its node.
type exit int

const (
	unloggedExit exit = iota
	orderlyExit
	crash
	killForMemory
	terminationBySignal
)

const (
	maxJournalLines = 20_000
	maxJournalReads = 3
	journalLag      = 500 * time.Millisecond
	// exitTime is how long QEMU may outlive its tap device.
	exitTime = time.Minute
)

// tapMargins are how far from the end of QEMU that of its tap device is sought. The wider one is for the hour that
// repeats when summer time ends, since the API has only local times.
var tapMargins = []time.Duration{2 * exitTime, time.Hour + 2*exitTime}

// qemuRun has the lines of a machine's scope about one process of QEMU.
type qemuRun struct {
	lines     []string
	end       string // "": it is not logged
	nextStart string // "": it is the last
}

// loggedExit reads how the QEMU of the guest with that start has ended. Each backup since then may have run another one,
// which looks the same in the journal. So all that may be the guest's must have an orderly exit.
func (p *platform) loggedExit(ctx context.Context, v vm, start time.Time) (exit, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout/2)
	defer cancel()
	runs, err := p.endedRuns(ctx, v)
	if err != nil || len(runs) == 0 {
		return unloggedExit, err
	}
	if len(runs) > 1 {
		backups, err := p.api.countBackups(ctx, v.Node, start)
		if err != nil {
			return unloggedExit, err
		}
		runs = runs[max(0, len(runs)-1-backups):]
	}
	for _, run := range slices.Backward(runs) {
		if found, err := p.exitOf(ctx, v, run); found != orderlyExit {
			return found, err
		}
	}
	return orderlyExit, nil
}

// countBackups counts those of all machines, since the task of a job does not name them.
func (c *client) countBackups(ctx context.Context, node string, since time.Time) (int, error) {
	tasks, err := c.tasks(ctx, node, url.Values{"typefilter": {"vzdump"}, "source": {"all"}, "limit": {"5000"}})
	isEarlier := func(t task) bool { return !t.isWithin(time.Since(since)) }
	return len(slices.DeleteFunc(tasks, isEarlier)), err
}

func (p *platform) exitOf(ctx context.Context, v vm, run qemuRun) (exit, error) {
	for _, line := range run.lines {
		switch {
		case strings.Contains(line, "result 'oom-kill'"), strings.Contains(line, "OOM killer"):
			return killForMemory, nil
		case strings.Contains(line, "terminating on signal") && !strings.Contains(line, "qmeventd"): // which follows a power-off
			return terminationBySignal, nil
		}
	}
	if run.end == "" {
		return unloggedExit, nil
	}
	for _, margin := range tapMargins {
		found, err := p.exitByTap(ctx, v, run, margin)
		if err != nil || found != unloggedExit {
			return found, err
		}
	}
	return unloggedExit, nil
}

// endedRuns returns the runs that the journal has, once it shows the end of the last.
func (p *platform) endedRuns(ctx context.Context, v vm) ([]qemuRun, error) {
	scope := fmt.Sprint(v.VMID, ".scope")
	since := v.mark.Created.Add(p.api.clock.lead()).AddDate(0, 0, -1) // the node reads it in its own time zone
	for {
		lines, err := p.api.journal(ctx, v.Node, url.Values{"service": {scope}, "since": {since.Format(time.DateOnly)}})
		runs := runsIn(lines, scope)
		if len(runs) == 0 || runs[len(runs)-1].end != "" {
			return runs, err
		}
		if providers.Pause(ctx, journalLag) != nil {
			return nil, errors.New("the end of QEMU has not reached it in time")
		}
	}
}

func runsIn(lines []string, scope string) []qemuRun {
	runs := []qemuRun{{}} // one whose start has left the journal
	for _, line := range lines {
		run := &runs[len(runs)-1]
		run.lines = append(run.lines, line)
		switch {
		case strings.Contains(line, "systemd[1]: Started "):
			run.nextStart = line
			runs = append(runs, qemuRun{})
		case strings.Contains(line, "systemd[1]: "+scope+": "):
			run.end = line
		}
	}
	if runs[0].end == "" {
		return runs[1:]
	}
	return runs
}

// exitByTap tells an orderly exit from a crash. QEMU takes its tap device off the bridge before it exits. If it dies,
// the kernel does that while it unregisters the device, and says so.
// The kernel logs only the ports of Linux bridges. On Open vSwitch, firewall=1 puts the device on such a bridge.
func (p *platform) exitByTap(ctx context.Context, v vm, run qemuRun, margin time.Duration) (exit, error) {
	end, err := localTimeOf(run.end, time.Now().Add(p.api.clock.lead()))
	if err != nil {
		return unloggedExit, err
	}
	period := url.Values{"since": {end.Add(-margin).Format(time.DateTime)}, "until": {end.Add(margin).Format(time.DateTime)}}
	lines, err := p.api.journal(ctx, v.Node, period)
	mayLackItsEnd := len(lines) == maxJournalLines
	if err != nil || mayLackItsEnd {
		return unloggedExit, err
	}
	if n := slices.Index(lines, run.nextStart); n >= 0 && run.nextStart != "" {
		lines = lines[:n]
	}
	for n, line := range slices.Backward(lines) {
		_, event, _ := strings.Cut(line, fmt.Sprintf(" kernel: tap%di0", v.VMID))
		switch event {
		case ": left allmulticast mode":
			left, err := localTimeOf(line, end)
			isByOthers := end.Sub(left) > exitTime || isPortDown(lines[:n], v.VMID)
			if err != nil || isByOthers {
				return unloggedExit, err
			}
			return orderlyExit, nil
		case " (unregistering): left allmulticast mode":
			return crash, nil
		case ": entered allmulticast mode": // earlier lines are of another run
			return unloggedExit, nil
		}
	}
	return unloggedExit, nil
}

// isPortDown reports whether the machine's port of the bridge is disabled after the lines. A restart of the node's network
// disables the port before it takes the device off the bridge, and QEMU's exit does so afterwards.
func isPortDown(lines []string, vmid int) bool {
	n := lastLineWith(lines, fmt.Sprintf("(tap%di0) entered ", vmid))
	return n >= 0 && strings.HasSuffix(lines[n], "disabled state")
}

// journal returns the node's first lines that match the filter. It repeats a broken read, since an end is judged only once.
func (c *client) journal(ctx context.Context, node string, filter url.Values) (lines []string, err error) {
	filter.Set("limit", strconv.Itoa(maxJournalLines))
	for reads := 1; ; reads++ {
		lines, err = c.lines(ctx, "/nodes/"+node+"/syslog?"+filter.Encode())
		mayRepeat := reads < maxJournalReads && hasClass(err, providers.UnknownOutcome, providers.Unavailable)
		if !mayRepeat || providers.Pause(ctx, journalLag) != nil {
			return lines, err
		}
	}
}

// lines reads a journal, or the log of a task.
func (c *client) lines(ctx context.Context, path string) (lines []string, err error) {
	var entries []struct{ T string }
	err = c.get(ctx, path, &entries)
	for _, entry := range entries {
		lines = append(lines, entry.T)
	}
	return lines, err
}

// lastLineWith returns -1 if no line has the words.
func lastLineWith(lines []string, words string) int {
	for n, line := range slices.Backward(lines) {
		if strings.Contains(line, words) {
			return n
		}
	}
	return -1
}

// localTimeOf returns what the node's clock read at a line, which has neither a year nor a time zone.
func localTimeOf(line string, now time.Time) (time.Time, error) {
	stamp, err := time.Parse(time.Stamp, line[:min(len(line), len(time.Stamp))])
	latest := now.AddDate(0, 0, 1)
	year := latest.Year()
	if stamp.Month() > latest.Month() {
		year--
	}
	return stamp.AddDate(year, 0, 0), err
}
