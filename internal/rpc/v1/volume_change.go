package v1

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// volumeRequest reads "namespaces/{namespace}/volumes/{volume}".
func volumeRequest(by control.Caller, name, host string) control.VolumeRequest {
	return control.VolumeRequest{Caller: by, Namespace: segment(name, 1), Volume: segment(name, 3), Host: host}
}

func (s volumeService) MoveVolume(ctx context.Context, req *pb.MoveVolumeRequest) (*pb.Activity, error) {
	request := volumeRequest(caller(ctx, req), req.GetName(), req.GetHost())
	return startActivity(ctx, s.api, req, s.operations.MoveVolume, request)
}

func (s volumeService) CancelVolumeMove(ctx context.Context, req *pb.CancelVolumeMoveRequest) (*pb.Activity, error) {
	request := volumeRequest(caller(ctx, req), req.GetName(), "")
	return startActivity(ctx, s.api, req, s.operations.CancelVolumeMove, request)
}

// errMayDelete ends the check of a deletion without a trace of its request id.
var errMayDelete = errors.New("the volume may be deleted")

// DeleteVolume removes the data before the record: a repeated request finds a record that is left, and removes it.
func (s volumeService) DeleteVolume(ctx context.Context, req *pb.DeleteVolumeRequest) (*pb.Volume, error) {
	request := volumeRequest(caller(ctx, req), req.GetName(), req.GetHost())
	answers, err := s.askForCopies(ctx, request, req.GetValidateOnly())
	if err != nil {
		return nil, err
	}
	listed := convertAll(answers, func(a *hostAnswer) control.ListedVolume { return a.about(request.Volume) })
	var chosen control.ListedVolume
	earlier, err := rpc.Mutate(ctx, s.server, rpc.Write[*pb.Volume]{
		Request: req,
		Run: func(tx *fsm.Tx) (_ *pb.Volume, err error) {
			chosen, err = s.operations.ChooseVolumeToDelete(tx, request, listed)
			if err != nil {
				return nil, err
			}
			return nil, errMayDelete
		},
	})
	if !errors.Is(err, errMayDelete) {
		return earlier, err
	}
	answer := answers[slices.Index(listed, chosen)]
	volume := answer.find(request.Volume)
	if chosen.Exists && !req.GetValidateOnly() {
		if err := s.engines.DeleteVolume(ctx, chosen.Host.Provider, chosen.Host.ID, volume); err != nil {
			return nil, err
		}
	}
	answer.warnOfKeptVolumesIn(ctx, request.Volume)
	return rpc.Mutate(ctx, s.server, rpc.Write[*pb.Volume]{Request: req, Run: func(tx *fsm.Tx) (*pb.Volume, error) {
		s.operations.ForgetVolume(tx, request, chosen.Host)
		return &pb.Volume{
			Id: request.Volume, Provider: chosen.Host.Provider, Host: chosen.Host.ID, SizeBytes: volume.SizeBytes,
			Mark: volume.mark(),
		}, nil
	}})
}

// askForCopies asks the hosts that the request may mean. One that is gone counts as empty, so that its record can go.
func (s volumeService) askForCopies(ctx context.Context, req control.VolumeRequest, sizes bool) ([]*hostAnswer, error) {
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	hosts, err := req.Hosts(v.Reader)
	answers := s.askHosts(ctx, hosts, sizes)
	for home := range v.VolumeHomes() {
		gone := &autoscaling.Host{Provider: home.Provider, ID: home.Host}
		if home.Name == req.Volume && req.Means(gone) && v.Host(home.Provider, home.Host) == nil {
			return append(answers, &hostAnswer{host: gone}), nil
		}
	}
	return answers, err
}

// find returns the zero value if the host has no such volume.
func (a *hostAnswer) find(name string) HostVolume {
	for _, volume := range a.volumes {
		if volume.Name == name {
			return volume
		}
	}
	return HostVolume{}
}

func (a *hostAnswer) about(name string) control.ListedVolume {
	volume := a.find(name)
	return control.ListedVolume{
		Host: control.HostName{Provider: a.host.Provider, ID: a.host.ID}, Failure: a.failure, Exists: volume.Name != "",
		Marked: volume.Mark != "", Mounted: len(volume.Users) > 0, Below: volume.KeptBelow,
		Namespace: segment(volume.KeptFor, 1),
	}
}

func (a *hostAnswer) warnOfKeptVolumesIn(ctx context.Context, name string) {
	for _, kept := range a.volumes {
		if kept.KeptBelow == name {
			rpc.Warn(ctx, fmt.Sprintf("the data of %s is in volume %s, which stays on host %s",
				kept.KeptPath, kept.Name, a.host.ID))
		}
	}
}
