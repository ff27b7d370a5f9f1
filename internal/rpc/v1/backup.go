package v1

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// maxRepositoryCalls bounds the containers that requests run on a host.
const maxRepositoryCalls = 4

type backupService struct {
	pb.UnimplementedBackupServiceServer
	*api
	repository Repository
	calls      chan struct{} // one element for each listing
}

func newBackupService(a *api, repository Repository) backupService {
	return backupService{api: a, repository: repository, calls: make(chan struct{}, maxRepositoryCalls)}
}

func (s backupService) check() error {
	if s.repository == nil {
		return autoscaling.Errorf(autoscaling.WrongState, "the cluster has no backup repository")
	}
	return s.repository.Check()
}

func (s backupService) list(ctx context.Context) (backups.Catalog, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	select {
	case s.calls <- struct{}{}:
		defer func() { <-s.calls }()
		return s.repository.List(ctx)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// listHosts asks all hosts which volumes they have.
func (s backupService) listHosts(ctx context.Context) (listings backups.Listings) {
	for _, answer := range (volumeService{api: s.api}).askHosts(ctx, slices.Collect(s.node.View().Hosts("")), false) {
		listing := backups.Listing{Provider: answer.host.Provider, Host: answer.host.ID}
		for _, v := range answer.volumes {
			if v.Mark == "" {
				mount := autoscaling.VolumeMount{Namespace: segment(v.LastGroup, 1), Group: segment(v.LastGroup, 3), Path: v.LastPath}
				listing.Volumes = append(listing.Volumes, v.Name)
				listing.Mounts = append(listing.Mounts, mount)
			}
		}
		if answer.failure == "" {
			listings = append(listings, listing)
		}
	}
	return listings
}

func (s backupService) GetBackupStatus(ctx context.Context, req *pb.GetBackupStatusRequest) (*pb.BackupStatus, error) {
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil || s.check() != nil {
		return &pb.BackupStatus{}, err
	}
	status := &pb.BackupStatus{HasRepository: true, Listed: backups.IsListed(v.Reader, s.repository.ID())}
	if repository := v.BackupRepository(); repository != nil {
		status.Problem = repository.Problem.String()
	}
	namespace := namespaceOf(req.GetParent())
	index := backups.IndexOf(v.Reader, namespace)
	records := index.Newest()
	if len(records) == 0 {
		return status, nil
	}
	status.Trials = trialMessages(v.Reader, namespace)
	listings := s.listHosts(ctx)
	for _, b := range records {
		if !index.MayReclaim(b, isClusterAdmin(ctx)) {
			continue
		}
		m := backupMessage(v.Reader, backups.Snapshot{BackupSummary: b.Newest, Key: b.Key, Shrank: b.Shrunk.Time != 0})
		m.LiesIn = index.LiesIn(b.Newest)
		status.Newest = append(status.Newest, m)
		switch {
		case b.Newest.Left, !listings.Lack(index, b):
		case backups.IsAwaited(b):
			status.Missing = append(status.Missing, m)
		default:
			status.Released = append(status.Released, m)
		}
	}
	return status, nil
}

func isClusterAdmin(ctx context.Context) bool {
	return rpc.CallOf(ctx).May(pb.Permission_ADMINISTER, "")
}

func (s backupService) FindBackups(ctx context.Context, req *pb.FindBackupsRequest) (*pb.FindBackupsResponse, error) {
	catalog, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	r := s.node.View().Reader
	namespace := namespaceOf(req.GetParent())
	catalog = catalog.Filed(r, s.node.Now())
	if !isClusterAdmin(ctx) {
		catalog = catalog.Current()
	}
	found := catalog.In(namespace)
	if req.GetVolume() != "" {
		found = found.History(r, namespace, req.GetVolume())
	}
	messages := convertAll(found, func(b backups.Snapshot) *pb.Backup { return backupMessage(r, b) })
	return &pb.FindBackupsResponse{Backups: messages}, nil
}

func (s backupService) ReclaimBackups(ctx context.Context, req *pb.ReclaimBackupsRequest) (*pb.ReclaimBackupsResponse, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	asked := control.ReclaimBackupsRequest{Namespace: namespaceOf(req.GetParent()), IDs: req.GetVolumeIds(), IsAdmin: isClusterAdmin(ctx)}
	return change(ctx, s.api, req, s.operations.ReclaimBackups, asked, answer[struct{}, *pb.ReclaimBackupsResponse]{
		of: func(*fsm.Tx, struct{}) (*pb.ReclaimBackupsResponse, error) { return &pb.ReclaimBackupsResponse{}, nil },
	})
}

func (s backupService) TryBackup(ctx context.Context, req *pb.TryBackupRequest) (*pb.TryBackupResponse, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	asked := volumeRequest(caller(ctx, req), req.GetName(), "")
	return change(ctx, s.api, req, s.operations.TryBackup, asked, answer[[]string, *pb.TryBackupResponse]{
		of: func(_ *fsm.Tx, names []string) (*pb.TryBackupResponse, error) {
			return &pb.TryBackupResponse{Volumes: names}, nil
		},
	})
}

func (s backupService) BackUpVolume(ctx context.Context, req *pb.BackUpVolumeRequest) (*pb.Job, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	asked := control.BackUpVolumeRequest{VolumeRequest: volumeRequest(caller(ctx, req), req.GetName(), "")}
	asked.Accept = req.GetAccept()
	return change(ctx, s.api, req, s.operations.BackUpVolume, asked, changedJob)
}

func (s backupService) RestoreVolumes(
	ctx context.Context, req *pb.RestoreVolumesRequest,
) (_ *pb.RestoreVolumesResponse, err error) {
	asked := control.RestoreVolumesRequest{
		VolumeRequest: control.VolumeRequest{
			Caller: caller(ctx, req), Namespace: namespaceOf(req.GetParent()), Volume: req.GetVolume(), Host: req.GetHost(),
		},
		All: req.GetAll(), Group: req.GetGroup(), To: req.GetTo(), More: req.GetMoreVolumes(), IsAdmin: isClusterAdmin(ctx),
	}
	asked.Load.KeepsGoing = req.GetKeepGoing()
	asked.Load.Command = req.GetRunCommand()
	if err := asked.Validate(); err != nil {
		return nil, err
	}
	if target, _ := asked.Target(); !rpc.CallOf(ctx).May(pb.Permission_EDIT, autoscaling.NamespaceResource(target)) {
		return nil, autoscaling.Errorf(autoscaling.PermissionDenied,
			"%s may not restore a volume of namespace %s: that needs the role editor there", asked.Principal, target)
	}
	asked.Choice = backupChoice(req.GetTime(), req.GetFromCluster())
	asked.Catalog, err = s.list(ctx)
	if err != nil {
		return nil, err
	}
	asked.Listings = s.listHosts(ctx)
	return change(ctx, s.api, req, s.operations.RestoreVolumes, asked, begunRestores)
}

var begunRestores = answer[[]control.VolumeRestores, *pb.RestoreVolumesResponse]{
	of: func(tx *fsm.Tx, all []control.VolumeRestores) (*pb.RestoreVolumesResponse, error) {
		return restoresMessage(tx.Reader, all), nil
	},
	again: func(*fsm.Tx, string) (*pb.RestoreVolumesResponse, error) {
		return nil, autoscaling.Errorf(autoscaling.ActivityRunning, "the restores have begun: see `asctl activity list`")
	},
}

// backupChoice takes a time before 1970 as early, and not as unset.
func backupChoice(notAfter *timestamppb.Timestamp, cluster string) backups.Choice {
	choice := backups.Choice{Cluster: cluster}
	if notAfter != nil {
		choice.NotAfter = max(autoscaling.TimeOf(notAfter.AsTime()), 1)
	}
	return choice
}

func (s backupService) ReadStateBackup(
	req *pb.ReadStateBackupRequest, stream grpc.ServerStreamingServer[pb.ReadStateBackupResponse],
) error {
	ctx, cancel := s.untilStopping(stream.Context())
	defer cancel()
	catalog, err := s.list(ctx)
	if err != nil {
		return err
	}
	states := catalog.Filed(s.node.View().Reader, s.node.Now()).Of(backups.StateKey)
	backup, err := states.Choose(backups.StateKey, backupChoice(req.GetTime(), req.GetFromCluster()))
	if err != nil {
		return err
	}
	send := func(part []byte) error { return stream.Send(&pb.ReadStateBackupResponse{Data: part}) }
	return s.repository.Read(ctx, backup.ID, snapshotSender(send))
}
