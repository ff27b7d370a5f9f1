package incus

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

const (
	labelPrefix = "user.label."    // cloud-init reads some keys directly below "user."
	rebootTime  = 10 * time.Second // for which a machine may be stopped while it reboots
	leaseTime   = 30 * time.Second // by which IPv4 may come later than IPv6
)

type instance struct {
	Name, Status string
	Description  string
	Location     string
	Config       map[string]string
	Devices      map[string]struct{ Type, Name, Hwaddr string } `json:"expanded_devices"`
	Created      time.Time                                      `json:"created_at"`
	Started      time.Time                                      `json:"last_used_at"`
	State        struct {
		CPU     struct{ Usage time.Duration }
		Network map[string]struct {
			Hwaddr    string
			Addresses []struct{ Address string }
			Counters  struct {
				Received int64 `json:"bytes_received"`
				Sent     int64 `json:"bytes_sent"`
			}
		}
	}
}

// isManaged is false for a copy that somebody has made, although it has the labels.
func (i instance) isManaged() bool {
	name := cmp.Or(i.Config[labelPrefix+cloud.AttachedLabel], cloud.Name(i.Config[labelPrefix+cloud.InstanceLabel]))
	return i.Name == name
}

func (i instance) mayBeChanging() bool { return i.isManaged() && i.Status == "Stopped" }

// sighting is how a machine was last seen.
type sighting struct {
	server                 cloud.Server
	time, started, stopped time.Time
}

// observe translates an instance. The operations must have been read after it.
func (p *platform) observe(i instance, ops operations) cloud.Server {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, now := p.seen[i.Name], time.Now()
	if i.Status != "Stopped" || !i.Started.Equal(last.started) {
		last.stopped = time.Time{}
	}
	s := cloud.Server{ID: i.Name, Name: i.Name, Labels: i.labels(), State: cloud.Running, CreateTime: i.Created}
	s.Image = i.Config["volatile.base_image"]
	s.Addresses = i.addresses()
	mayBeParked := cloud.HasParkedLabel(s.Labels) // its lease may go to another machine meanwhile
	if len(s.Addresses) == 0 && i.Created.Equal(last.server.CreateTime) && !mayBeParked {
		s.Addresses = last.server.Addresses
	}
	switch cause := find(ops.Failure, "Starting", i.Name).Err; {
	case i.Status == "Error" && len(i.Config) == 0: // its member is unreachable
		s = last.server
		s.ID = i.Name
		s.HasUnknownLabels = s.Labels[cloud.InstanceLabel] == ""
	case i.Status != "Running" && !i.isManaged():
		s.State = cloud.Stopped
	case i.Status != "Stopped":
	case ops.runs("Creating", i.Name):
		s.State = cloud.Building
	case ops.runs("Starting", i.Name):
		s.State = cloud.Starting
	case ops.runs("Deleting", i.Name):
		s.State = cloud.Deleting
	case cause != "":
		s.State, s.Err = cloud.Failed, failure(cause)
	case i.Started.Unix() <= 0:
		s.State = cloud.Off
	case ops.runs("Stopping", i.Name), ops.runs("Restarting", i.Name), ops.runs("Migrating", i.Name):
		if mayBeParked {
			s.State = cloud.Starting
		}
	default: // only time tells a reboot from a shutdown, unless somebody has asked for that
		if mayBeParked || find(ops.Success, "Stopping", i.Name).ID != "" {
			last.stopped = now.Add(-rebootTime)
		}
		if last.stopped = cmp.Or(last.stopped, now); now.Sub(last.stopped) >= rebootTime {
			s.State, s.Message = cloud.Stopped, "it was shut down"
			s.PoweredOff = true
			s.IsResumable = true
		}
	}
	s.InDoubt = i.Status != "Running"
	p.seen[i.Name] = sighting{server: s, time: now, started: i.Started, stopped: last.stopped}
	return s
}

// addresses returns those of the machine's NICs, and not of bridges inside: private IPv4, other IPv4, then IPv6.
func (i instance) addresses() []string {
	var private, public, v6 []string
	for _, name := range slices.Sorted(maps.Keys(i.State.Network)) {
		for _, a := range i.State.Network[name].Addresses {
			switch ip, _ := netip.ParseAddr(a.Address); {
			case !ip.IsGlobalUnicast() || !i.isNIC(name):
			case ip.Is6():
				v6 = append(v6, a.Address)
			case ip.IsPrivate():
				private = append(private, a.Address)
			default:
				public = append(public, a.Address)
			}
		}
	}
	if len(private)+len(public) == 0 && time.Since(i.Started) < leaseTime {
		return nil
	}
	return slices.Concat(private, public, v6)
}

// isNIC also goes by the MAC address, since a virtual machine names its interfaces itself.
func (i instance) isNIC(name string) bool {
	for key, d := range i.Devices {
		mac := cmp.Or(d.Hwaddr, i.Config["volatile."+key+".hwaddr"], "none")
		isSame := cmp.Or(d.Name, key) == name || strings.EqualFold(mac, i.State.Network[name].Hwaddr)
		if d.Type == "nic" && isSame {
			return true
		}
	}
	return false
}
