package plugin

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/proto/provider/v1"
)

// version is the version of the protocol that this package speaks.
const version = 1

// service is the protocol's side of the machines.
type service struct {
	providerv1.UnimplementedProviderServiceServer
	*machines
}

// part returns the platform as one of its optional interfaces. A caller may not know yet that another program runs now.
func part[P any](s service) (P, error) {
	p, ok := s.platform.(P)
	if !ok {
		return p, status.Error(codes.Unimplemented, "the platform cannot do this")
	}
	return p, nil
}

func (s service) Describe(_ context.Context, req *providerv1.DescribeRequest) (*providerv1.DescribeResponse, error) {
	if req.GetOldestVersion() > version || req.GetNewestVersion() < version {
		err := Errorf(InvalidConfiguration, "it speaks version %d of the protocol, asserver %d to %d",
			version, req.GetOldestVersion(), req.GetNewestVersion())
		return &providerv1.DescribeResponse{Error: errorOf(err)}, nil
	}
	d := &providerv1.DescribeResponse{
		Version:      proto.Int32(version),
		Capabilities: []providerv1.DescribeResponse_Capability{providerv1.DescribeResponse_ADOPT},
	}
	can := func(yes bool, capability providerv1.DescribeResponse_Capability) {
		if yes {
			d.Capabilities = append(d.Capabilities, capability)
		}
	}
	_, hosts := s.platform.(HostLister)
	_, offerings := s.platform.(Offerer)
	_, watches := s.platform.(Watcher)
	_, measures := s.platform.(Meter)
	_, logs := s.platform.(LogReader)
	parker, parks := s.platform.(Parker)
	_, fences := s.platform.(HostFencer)
	_, finds := s.platform.(Finder)
	can(finds, providerv1.DescribeResponse_FIND)
	can(hosts, providerv1.DescribeResponse_HOSTS)
	can(fences, providerv1.DescribeResponse_FENCE_HOST)
	can(offerings, providerv1.DescribeResponse_OFFERINGS)
	can(watches, providerv1.DescribeResponse_WATCH)
	can(parks, providerv1.DescribeResponse_PARK)
	can(measures, providerv1.DescribeResponse_USAGE)
	can(logs, providerv1.DescribeResponse_LOGS)
	if parks {
		d.ParkModes = parker.ParkModes()
	}
	return d, nil
}

func (s service) Validate(ctx context.Context, req *providerv1.ValidateRequest) (*providerv1.ValidateResponse, error) {
	validator, ok := s.platform.(Validator)
	if !ok {
		return &providerv1.ValidateResponse{}, nil
	}
	err := validator.Validate(ctx, req.GetSpec())
	if e, ok := errors.AsType[*Error](err); err != nil && ctx.Err() == nil && (!ok || e.Class != Unavailable) {
		err = Errorf(InvalidConfiguration, "%v", err)
	}
	return &providerv1.ValidateResponse{Error: errorOf(err)}, nil
}

func (s service) Hosts(ctx context.Context, _ *providerv1.HostsRequest) (*providerv1.HostsResponse, error) {
	lister, err := part[HostLister](s)
	if err != nil {
		return nil, err
	}
	hosts, err := lister.Hosts(ctx)
	response := &providerv1.HostsResponse{Error: errorOf(err)}
	for _, h := range hosts {
		m := &providerv1.HostsResponse_Host{Id: proto.String(h.ID), Zone: proto.String(h.Zone)}
		if h.LostAfter > 0 {
			m.LostAfter = durationpb.New(h.LostAfter)
		}
		response.Hosts = append(response.Hosts, m)
	}
	return response, nil
}

func (s service) FenceHost(ctx context.Context, req *providerv1.FenceHostRequest) (*providerv1.FenceHostResponse, error) {
	fencer, err := part[HostFencer](s)
	if err != nil {
		return nil, err
	}
	if err = s.ledger.checkNewest(req.GetFence()); err == nil {
		err = fencer.FenceHost(ctx, req.GetHost())
	}
	return &providerv1.FenceHostResponse{Error: errorOf(err)}, nil
}

func (s service) Offerings(ctx context.Context, _ *providerv1.OfferingsRequest) (*providerv1.OfferingsResponse, error) {
	offerer, err := part[Offerer](s)
	if err != nil {
		return nil, err
	}
	offerings, err := offerer.Offerings(ctx)
	return &providerv1.OfferingsResponse{Offerings: offerings, Error: errorOf(err)}, nil
}

func (s service) Ensure(ctx context.Context, req *providerv1.EnsureRequest) (*providerv1.EnsureResponse, error) {
	m, err := s.ensure(ctx, req.GetFence(), req.GetSpec())
	return &providerv1.EnsureResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Start(ctx context.Context, req *providerv1.StartRequest) (*providerv1.StartResponse, error) {
	m, err := s.start(ctx, req.GetFence(), req.GetInstance())
	return &providerv1.StartResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Stop(ctx context.Context, req *providerv1.StopRequest) (*providerv1.StopResponse, error) {
	err := s.stop(ctx, req.GetFence(), req.GetInstance(), req.GetTimeout().AsDuration())
	return &providerv1.StopResponse{Error: errorOf(err)}, nil
}

func (s service) Remove(ctx context.Context, req *providerv1.RemoveRequest) (*providerv1.RemoveResponse, error) {
	return &providerv1.RemoveResponse{Error: errorOf(s.remove(ctx, req.GetFence(), req.GetInstance()))}, nil
}

func (s service) List(ctx context.Context, req *providerv1.ListRequest) (*providerv1.ListResponse, error) {
	response, err := s.list(ctx, req.GetHost(), req.GetCluster())
	if err != nil {
		response = &providerv1.ListResponse{Error: errorOf(err)}
	}
	return response, nil
}

func (s service) Watch(req *providerv1.WatchRequest, stream providerv1.ProviderService_WatchServer) error {
	watcher, err := part[Watcher](s)
	if err != nil {
		return err
	}
	return watcher.Watch(stream.Context(), req.GetHost(), func() {
		_ = stream.Send(&providerv1.WatchResponse{}) // the context ends with the stream
	})
}

func (s service) Inspect(ctx context.Context, req *providerv1.InspectRequest) (*providerv1.InspectResponse, error) {
	m, err := s.inspect(ctx, req.GetHost(), req.GetMachine())
	return &providerv1.InspectResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Adopt(ctx context.Context, req *providerv1.AdoptRequest) (*providerv1.AdoptResponse, error) {
	m, err := s.adopt(ctx, req)
	return &providerv1.AdoptResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Release(ctx context.Context, req *providerv1.ReleaseRequest) (*providerv1.ReleaseResponse, error) {
	return &providerv1.ReleaseResponse{Error: errorOf(s.release(ctx, req.GetFence(), req.GetInstance()))}, nil
}

func (s service) Park(ctx context.Context, req *providerv1.ParkRequest) (*providerv1.ParkResponse, error) {
	if _, err := part[Parker](s); err != nil {
		return nil, err
	}
	m, err := s.park(ctx, req.GetFence(), req.GetInstance(), req.GetMode(), req.GetTimeout().AsDuration())
	return &providerv1.ParkResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Resume(ctx context.Context, req *providerv1.ResumeRequest) (*providerv1.ResumeResponse, error) {
	if _, err := part[Parker](s); err != nil {
		return nil, err
	}
	m, err := s.resume(ctx, req.GetFence(), req.GetInstance())
	return &providerv1.ResumeResponse{Machine: m, Error: errorOf(err)}, nil
}

func (s service) Usage(ctx context.Context, req *providerv1.UsageRequest) (*providerv1.UsageResponse, error) {
	if _, err := part[Meter](s); err != nil {
		return nil, err
	}
	usages, err := s.usage(ctx, req.GetHost(), req.GetCluster())
	return &providerv1.UsageResponse{Usages: usages, Error: errorOf(err)}, nil
}

// logPart is the most output that a message has.
const logPart = 32 << 10

func (s service) Logs(req *providerv1.LogsRequest, stream providerv1.ProviderService_LogsServer) error {
	if _, err := part[LogReader](s); err != nil {
		return err
	}
	output, err := s.openLog(stream.Context(), req)
	if err != nil {
		return stream.Send(&providerv1.LogsResponse{Error: errorOf(err)})
	}
	defer func() { _ = output.Close() }() // only read
	part := make([]byte, logPart)
	for {
		n, err := output.Read(part)
		if n > 0 {
			if err := stream.Send(&providerv1.LogsResponse{Output: part[:n]}); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (s service) openLog(ctx context.Context, req *providerv1.LogsRequest) (io.ReadCloser, error) {
	records, err := s.ledger.all()
	if err != nil {
		return nil, err
	}
	r := records[req.GetInstance()]
	if r.Machine == "" || r.End == released {
		return nil, Errorf(providerv1.Error_NOT_FOUND, "instance %s has no machine", req.GetInstance())
	}
	tail := -1
	if req.Tail != nil {
		tail = int(req.GetTail())
	}
	if timed, ok := s.platform.(TimedLogReader); ok && req.Since != nil {
		return timed.LogsSince(ctx, r.Host, r.Machine, req.Since.AsTime(), tail, req.GetFollow())
	}
	return s.platform.(LogReader).Logs(ctx, r.Host, r.Machine, tail, req.GetFollow())
}
