package proxmox

import (
	"context"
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
	journalLag      = 500 * time.Millisecond
)

// tapMargins are how far from the end of QEMU that of its tap device is sought. The wider one is for the hour that
// repeats when summer time ends, since the API has only local times.
var tapMargins = []time.Duration{time.Minute, time.Hour + time.Minute}

// loggedExit reads how the machine's last QEMU has ended. Its scope has its own output, and the time of its end.
func (p *platform) loggedExit(ctx context.Context, v vm) (exit, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout/2)
	defer cancel()
	lines, err := p.lastRun(ctx, v)
	if err != nil || len(lines) == 0 {
		return unloggedExit, err
	}
	for _, line := range lines {
		switch {
		case strings.Contains(line, "result 'oom-kill'"), strings.Contains(line, "OOM killer"):
			return killForMemory, nil
		case strings.Contains(line, "terminating on signal") && !strings.Contains(line, "qmeventd"): // which follows a power-off
			return terminationBySignal, nil
		}
	}
	end, err := localTimeOf(lines[len(lines)-1], time.Now().Add(p.api.clock.lead()))
	if err != nil {
		return unloggedExit, err
	}
	for _, margin := range tapMargins {
		found, err := p.exitByTap(ctx, v, end.Add(-margin), end.Add(margin))
		if err != nil || found != unloggedExit {
			return found, err
		}
	}
	return unloggedExit, nil
}

// lastRun returns the lines of the machine's scope since its last start, once they show its end. It returns none if the
// journal has neither.
func (p *platform) lastRun(ctx context.Context, v vm) ([]string, error) {
	scope := fmt.Sprint(v.VMID, ".scope")
	since := v.mark.Created.Add(p.api.clock.lead()).AddDate(0, 0, -1) // the node reads it in its own time zone
	for {
		lines, err := p.api.journal(ctx, v.Node, url.Values{"service": {scope}, "since": {since.Format(time.DateOnly)}})
		start := lastLineWith(lines, "systemd[1]: Started ")
		end := lastLineWith(lines, "systemd[1]: "+scope+": ")
		switch {
		case end > start:
			return lines[start+1:], nil
		case start < 0:
			return nil, err
		case providers.Pause(ctx, journalLag) != nil:
			return nil, nil
		}
	}
}

// exitByTap tells an orderly exit from a crash. QEMU takes its tap device off the bridge before it exits. If it dies,
// the kernel does that while it unregisters the device, and says so.
func (p *platform) exitByTap(ctx context.Context, v vm, since, until time.Time) (exit, error) {
	lines, err := p.api.journal(ctx, v.Node, url.Values{"since": {since.Format(time.DateTime)}, "until": {until.Format(time.DateTime)}})
	mayLackItsEnd := len(lines) == maxJournalLines
	if err != nil || mayLackItsEnd {
		return unloggedExit, err
	}
	for _, line := range slices.Backward(lines) {
		_, event, _ := strings.Cut(line, fmt.Sprintf(" kernel: tap%di0", v.VMID))
		switch event {
		case ": left allmulticast mode":
			return orderlyExit, nil
		case " (unregistering): left allmulticast mode":
			return crash, nil
		case ": entered allmulticast mode": // earlier lines are of another run
			return unloggedExit, nil
		}
	}
	return unloggedExit, nil
}

// journal returns the node's first lines that match the filter.
func (c *client) journal(ctx context.Context, node string, filter url.Values) (lines []string, err error) {
	filter.Set("limit", strconv.Itoa(maxJournalLines))
	return c.lines(ctx, "/nodes/"+node+"/syslog?"+filter.Encode())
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
