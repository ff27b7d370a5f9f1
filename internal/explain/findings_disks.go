package explain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// KindDiskFilling is the kind of the finding about the disk of a host's engine.
const KindDiskFilling = "DISK_FILLING"

const (
	diskWarningPercent = 85
	diskErrorPercent   = 95
	maxCopiesNamed     = 3
)

// Disk is a measurement of the file system on which a host's engine keeps its containers.
type Disk struct {
	Provider   string
	Host       string
	UsedBytes  int64
	TotalBytes int64
	Unwritable bool     // so it could not be measured
	OldCopies  []string // volumes that another copy has replaced
}

// IsFilling reports whether the disk has a finding.
func (d Disk) IsFilling() bool { return d.Unwritable || d.usedPercent() >= diskWarningPercent }

func (d Disk) usedPercent() int64 { return 100 * d.UsedBytes / max(1, d.TotalBytes) }

// DiskFindings returns a finding for each host whose disk is filling, with what can be deleted there.
func DiskFindings(r fsm.Reader, disks []Disk) []Finding {
	f := &finder{Reader: r}
	for _, d := range disks {
		if h := r.Host(d.Provider, d.Host); h != nil && !h.Missing && d.IsFilling() {
			f.add(fillingDisk(r, d))
		}
	}
	return f.sorted()
}

func fillingDisk(r fsm.Reader, d Disk) Finding {
	subject := "the disk of host " + d.Provider + "/" + d.Host
	found := Finding{
		Kind: KindDiskFilling, Severity: Warning, Resource: autoscaling.HostResource(d.Provider, d.Host),
		Problem: fmt.Sprintf("%s is %d %% full, with %d MiB free", subject, d.usedPercent(), (d.TotalBytes-d.UsedBytes)>>20),
		Next:    "on a full disk, programs cannot write their volumes, and launches fail",
		Advice:  "remove unused images with `docker image prune --all` on the host, or enlarge the disk",
	}
	if d.Unwritable {
		found.Problem = subject + " is full, or cannot be written"
	}
	if d.Unwritable || d.usedPercent() >= diskErrorPercent {
		found.Severity = Error
	}
	if copies := spareCopies(r, d); len(copies) > 0 {
		names := strings.Join(copies[:min(len(copies), maxCopiesNamed)], ", ")
		if more := len(copies) - maxCopiesNamed; more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		found.Advice = "delete the old copies of volumes (" + names + "), " + found.Advice
		home := r.VolumeHome(d.Provider, copies[0])
		namespace := cmp.Or(home.Mount.Namespace, home.Namespace, autoscaling.DefaultNamespace)
		found.Command = asctl(namespace, "volume", "delete", copies[0], "--host", d.Host)
	}
	return found
}

// spareCopies returns the old copies whose data is on another host that responds. Any other may be the last one, or may
// have become the current one since the measurement.
func spareCopies(r fsm.Reader, d Disk) (names []string) {
	for _, name := range d.OldCopies {
		home := r.VolumeHome(d.Provider, name)
		if home == nil || home.Host == d.Host || home.Move != nil {
			continue
		}
		if h := r.Host(d.Provider, home.Host); h != nil && home.IsOn(h) && !h.Missing && !h.IsSilent() {
			names = append(names, name)
		}
	}
	return names
}
