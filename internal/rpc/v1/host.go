package v1

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type hostService struct {
	pb.UnimplementedHostServiceServer
	*api
	probe  ProbeHost
	takers []string // the providers that take added hosts
}

// hostName reads "hosts/{provider}/{host}".
func hostName(name string) control.HostName {
	return control.HostName{Provider: segment(name, 1), ID: segment(name, 2)}
}

func (s hostService) GetHost(ctx context.Context, req *pb.GetHostRequest) (*pb.Host, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	h, err := control.FindHost(v.Reader, hostName(req.GetName()))
	if err != nil {
		return nil, err
	}
	m := s.readHost(ctx, v.Reader, h, v.Stamp())
	m.PrivatePorts = s.privatePorts()[h.Provider].IsClosed(h.ID)
	return m, nil
}

func (s hostService) ListHosts(ctx context.Context, req *pb.ListHostsRequest) (*pb.ListHostsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	ports := s.privatePorts()
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Host, *pb.Host]{
		Records: fsm.ListOf(slices.Collect(v.Hosts(segment(req.GetParent(), 1)))),
		Key:     func(h *autoscaling.Host) rpc.Key { return rpc.Key{Text: h.Provider + "\x00" + h.ID} },
		Message: func(h *autoscaling.Host) *pb.Host {
			m := s.readHost(ctx, v.Reader, h, v.Stamp())
			m.PrivatePorts = ports[h.Provider].IsClosed(h.ID)
			return m
		},
	})
	if req.GetMeasureUsage() {
		s.addUsage(ctx, v.Reader, page.Rows)
	}
	return &pb.ListHostsResponse{Hosts: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s hostService) UpdateHost(ctx context.Context, req *pb.UpdateHostRequest) (*pb.Host, error) {
	given := req.GetHost()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	name := hostName(given.GetName())
	update := func(tx *fsm.Tx, asked control.UpdateHostRequest) (*autoscaling.Host, error) {
		h, err := control.FindHost(tx.Reader, name)
		if err != nil {
			return nil, err
		}
		changed := &pb.Host{}
		showHostSettings(h.Settings, changed)
		mask.Apply(changed, given)
		asked.Settings = hostSettings(changed)
		return s.operations.UpdateHost(tx, asked)
	}
	return changeHost(ctx, s.api, req, update, control.UpdateHostRequest{
		HostRequest: control.HostRequest{Caller: caller(ctx, req), Name: name}, Etag: given.GetEtag(),
	})
}

func (s hostService) CordonHost(ctx context.Context, req *pb.CordonHostRequest) (*pb.Host, error) {
	return changeHost(ctx, s.api, req, s.operations.CordonHost, hostRequest(ctx, req))
}

func (s hostService) UncordonHost(ctx context.Context, req *pb.UncordonHostRequest) (*pb.Host, error) {
	return changeHost(ctx, s.api, req, s.operations.UncordonHost, hostRequest(ctx, req))
}

func (s hostService) DrainHost(ctx context.Context, req *pb.DrainHostRequest) (*pb.Host, error) {
	var warnings []string // of the state with the drain, also in a dry run: force changes which groups stay
	drain := func(tx *fsm.Tx, asked control.DrainHostRequest) (*autoscaling.Host, error) {
		h, err := s.operations.DrainHost(tx, asked)
		warnings = drainWarnings(tx.Reader, asked.Name, tx.Now())
		return h, err
	}
	h, err := changeHost(ctx, s.api, req, drain, control.DrainHostRequest{
		HostRequest: hostRequest(ctx, req), Deadline: instant(req.GetDeadline()), Force: req.GetForce(), Reason: req.GetReason(),
		Parallel: req.GetParallel(), ForReboot: req.GetForReboot(),
	})
	if err == nil {
		warnAll(ctx, warnings)
	}
	return h, err
}

func (s hostService) CancelHostDrain(ctx context.Context, req *pb.CancelHostDrainRequest) (*pb.Host, error) {
	return changeHost(ctx, s.api, req, s.operations.CancelHostDrain, hostRequest(ctx, req))
}

func (s hostService) LoseHost(ctx context.Context, req *pb.LoseHostRequest) (*pb.Host, error) {
	return changeHost(ctx, s.api, req, s.operations.LoseHost, control.LoseHostRequest{HostRequest: hostRequest(ctx, req), Fenced: req.GetFenced()})
}

func (s hostService) ForgetHost(ctx context.Context, req *pb.ForgetHostRequest) (*pb.Host, error) {
	return changeHost(ctx, s.api, req, s.operations.ForgetHost, hostRequest(ctx, req))
}

func hostRequest(ctx context.Context, req interface {
	rpc.Mutation
	GetName() string
}) control.HostRequest {
	return control.HostRequest{Caller: caller(ctx, req), Name: hostName(req.GetName())}
}

// changeHost runs an operation that returns a host.
func changeHost[Q any](ctx context.Context, a *api, req rpc.Mutation, op operation[Q, *autoscaling.Host], request Q) (*pb.Host, error) {
	return change(ctx, a, req, op, request, answer[*autoscaling.Host, *pb.Host]{
		of: func(tx *fsm.Tx, h *autoscaling.Host) (*pb.Host, error) {
			return hostMessage(tx.Reader, h, tx.Now(), nil), nil
		},
		again: func(tx *fsm.Tx, name string) (*pb.Host, error) {
			h, err := control.FindHost(tx.Reader, hostName(name))
			if err != nil {
				return nil, err
			}
			return hostMessage(tx.Reader, h, tx.Now(), nil), nil
		},
	})
}

// rebootCheckTime is how long reading a host waits for busy checks, and the age from which it repeats one.
const rebootCheckTime = 2 * time.Second

// readHost is hostMessage with fresh answers of the workers that a reboot would interrupt.
func (a *api) readHost(ctx context.Context, r fsm.Reader, h *autoscaling.Host, stamp autoscaling.Time) *pb.Host {
	if h.Drain == nil || !h.Drain.ForReboot || a.busy == nil {
		return hostMessage(r, h, stamp, nil)
	}
	var due []*autoscaling.Instance
	m := hostMessage(r, h, a.node.Now(), func(i *autoscaling.Instance) autoscaling.BusyAnswer {
		answer := a.lastAnswer(i)
		if answer.State == "" || a.node.Now().Sub(answer.Time) >= rebootCheckTime {
			due = append(due, i)
		}
		return answer
	})
	if len(due) == 0 {
		return m
	}
	ctx, cancel := context.WithTimeout(ctx, rebootCheckTime)
	defer cancel()
	a.busy.CheckBusy(ctx, due)
	return hostMessage(r, h, a.node.Now(), a.lastAnswer)
}

// hostMessage shows a host with what its instances take of it.
func hostMessage(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time, answers disruption.Answers) *pb.Host {
	taken, _ := r.HostUse("", h.Provider, h.ID)
	if h.Drain == nil && taken.Instances > 0 { // clients wait for a drain by this number
		taken.Instances -= int64(len(r.JobsOnHost(h.Provider, h.ID)))
	}
	m := &pb.Host{
		Name: autoscaling.HostResource(h.Provider, h.ID), Provider: h.Provider, Zone: h.Zone, State: pb.Host_READY,
		Schedulable: h.IsOpen(), Capacity: resourcesMessage(h.Capacity), Allocatable: resourcesMessage(h.Allocatable()),
		Allocated:  resourcesMessage(taken),
		UpdateTime: timestamp(h.UpdateTime), UnreachableTime: timestamp(h.UnreachableSince), Problem: explain.HostProblem(h),
		Conditions: convertAll(admission.HostConditions(r, h), conditionMessage), Etag: h.Etag(), Bought: boughtMessage(r, h),
		Architecture: h.Architecture, PortsAddress: h.Address(), Public: h.IsPublic(),
	}
	m.UsedMemoryMib = int32(min(r.HostMemory(h.Provider, h.ID).TotalMiB(), math.MaxInt32))
	m.NeededMemoryMib = int32(min(admission.NeededOnHost(r, h), math.MaxInt32))
	showHostSettings(h.Settings, m)
	if a := h.Added; h.IsAdded() {
		m.Address, m.Ssh = a.Address, &pb.Host_Ssh{Address: a.SSHAddress, User: a.User, HostKey: a.HostKey}
	}
	switch {
	case h.LostSince != 0:
		m.State = pb.Host_LOST
	case h.Missing:
		m.State = pb.Host_UNKNOWN
	case h.IsSilent():
		m.State = pb.Host_UNREACHABLE
	}
	if h.Drain != nil {
		m.Drain = drainMessage(r, h, now, answers)
	}
	return m
}

func drainMessage(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time, answers disruption.Answers) *pb.Host_Drain {
	d := h.Drain
	m := &pb.Host_Drain{
		StartTime: timestamp(d.StartTime), Deadline: timestamp(d.Deadline), Force: d.Force, Reason: d.Reason,
		Parallel: d.Parallel, Remove: d.Remove, ForReboot: d.ForReboot,
	}
	if !d.ForReboot {
		m.Blockers = explain.DrainBlockers(r, h, now)
		return m
	}
	progress := explain.RebootDrainOf(r, h, now, answers)
	m.Blockers = progress.Pending
	m.Staying = progress.Staying
	m.ReadyForReboot = len(progress.Pending) == 0
	return m
}

func boughtMessage(r fsm.Reader, h *autoscaling.Host) *pb.BoughtHost {
	g, i := r.Group(h.Bought.Group), r.Instance(h.Bought.Group, autoscaling.InstanceID(h.ID))
	if i == nil {
		return nil
	}
	catalog, launch := r.Catalog(i.Provider), cmp.Or(r.Activity(i.Activity), &autoscaling.Activity{})
	return &pb.BoughtHost{
		Instance: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID), Cause: launch.Cause.String(),
		Stays: h.Bought.Stays.String(), HourlyPrice: catalog.HourlyPrice(i), Currency: catalog.Currency,
	}
}

func showHostSettings(s *autoscaling.HostSettings, m *pb.Host) {
	if s == nil {
		return
	}
	m.Labels = s.Labels
	if s.Reserved != (autoscaling.Reserved{}) {
		m.Reserved = reservedMessage(s.Reserved)
	}
	if s.Overcommit != (autoscaling.Overcommit{}) {
		m.Overcommit = &pb.Host_Overcommit{Cpu: s.Overcommit.CPU, Memory: s.Overcommit.Memory}
	}
}

func hostSettings(m *pb.Host) autoscaling.HostSettings {
	return autoscaling.HostSettings{
		Labels:     m.GetLabels(),
		Reserved:   autoscaling.Reserved{CPUMillis: int64(m.GetReserved().GetCpuMillis()), MemoryMiB: int64(m.GetReserved().GetMemoryMib())},
		Overcommit: autoscaling.Overcommit{CPU: m.GetOvercommit().GetCpu(), Memory: m.GetOvercommit().GetMemory()},
	}
}

func resourcesMessage(r autoscaling.Resources) *pb.Host_Resources {
	return &pb.Host_Resources{CpuMillis: int32(r.CPUMillis), MemoryMib: int32(r.MemoryMiB), Instances: int32(r.Instances)}
}
