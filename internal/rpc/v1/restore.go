package v1

import (
	"context"
	"io"
	"slices"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// RestoreSnapshot runs on the leader.
func (s clusterService) RestoreSnapshot(
	stream grpc.ClientStreamingServer[pb.RestoreSnapshotRequest, pb.ClusterStatus],
) error {
	from := &snapshotReceiver{from: stream}
	if _, _ = from.Read(nil); from.broken != nil { // the caller is known to be permitted with the first part only
		return from.broken
	}
	if err := s.beginSnapshot(); err != nil {
		return err
	}
	defer s.endSnapshot()
	saved, err := readSnapshot(from)
	switch {
	case from.broken != nil:
		return from.broken
	case err != nil:
		return autoscaling.Errorf(autoscaling.InvalidArgument, "the snapshot cannot be restored: %v", err)
	}
	ctx := stream.Context()
	replacement, warnings := upkeep.Restore(saved), []string(nil)
	if from.takeOver {
		keys, err := backup.OpenKeys(saved, s.keys)
		if err != nil { // the machines matter more
			warnings = append(warnings, "the tokens of running instances do not work until these are replaced: "+err.Error())
		}
		for _, id := range saved.MasterKeysInUse() {
			if err := s.keys.Check(id); err != nil {
				warnings = append(warnings, "add the backup's master key before you confirm; added hosts and certificates need it: "+err.Error())
			}
		}
		replacement = upkeep.TakeOver(saved, keys)
	}
	rented := upkeep.RentedMachines(s.node.View().Reader, upkeep.Listed{})
	if _, err := s.server.Audited(ctx, "", func() (any, error) { return nil, s.node.ReplaceState(ctx, replacement) }); err != nil {
		return err
	}
	warnings = append(warnings, s.keepInSight(ctx, rented)...)
	held := s.node.View()
	listed, compared := s.held.listed(ctx, held)
	status := clusterMessage(s.node.Status())
	status.Warnings = append(status.Warnings, warnings...)
	if compared {
		addComparisons(status, held, listed)
	}
	return stream.SendAndClose(status)
}

// readSnapshot reads the whole file. The end of the state is found only if the checksums are right.
func readSnapshot(from *snapshotReceiver) (fsm.View, error) {
	file, err := archive.NewReader(from)
	if err != nil {
		return fsm.View{}, err
	}
	return fsm.ReadView(file)
}

// snapshotReceiver reads the file that a stream carries.
type snapshotReceiver struct {
	from            grpc.ClientStreamingServer[pb.RestoreSnapshotRequest, pb.ClusterStatus]
	part            []byte
	broken          error // the stream did not end as it should
	begun, takeOver bool
}

func (s *snapshotReceiver) Read(b []byte) (int, error) {
	for len(s.part) == 0 { // ends with the stream
		next, err := s.from.Recv()
		if err != nil {
			if err != io.EOF {
				s.broken = err
			}
			return 0, err
		}
		s.part = next.GetData()
		if !s.begun {
			s.begun, s.takeOver = true, next.GetTakeOver()
		}
	}
	n := copy(b, s.part)
	s.part = s.part[n:]
	return n, nil
}

// ConfirmRestore runs on the leader.
func (s clusterService) ConfirmRestore(ctx context.Context, req *pb.ConfirmRestoreRequest) (*pb.ClusterStatus, error) {
	adopt := req.GetMachines() == pb.ConfirmRestoreRequest_ADOPT
	held := s.node.View()
	if err := upkeep.CheckConfirmation(held.Hold(), adopt); err != nil {
		return nil, err
	}
	listed, compared := upkeep.Listed{}, false
	hasVolumes := len(slices.Collect(held.VolumeHomes())) > 0 // a machine that is abandoned shows where its volume is, too
	if adopt || hasVolumes {
		listed, compared = s.held.listed(ctx, held)
	}
	seen := listed
	if !compared && hasCatalogs(held.Reader) {
		seen, _ = s.held.listed(ctx, held)
	}
	rented := upkeep.RentedMachines(held.Reader, seen)
	var warnings []string
	if !adopt {
		warnings = slices.Concat(seen.Problems, explain.AbandonWarnings(held.Reader, rented))
	}
	if !req.GetValidateOnly() {
		if err := s.node.ReplaceState(ctx, upkeep.ConfirmRestore(adopt, listed)); err != nil {
			return nil, err
		}
		warnings = append(warnings, s.keepInSight(ctx, rented)...)
	}
	status := clusterMessage(s.node.Status())
	status.Warnings = append(status.Warnings, warnings...)
	if adopt && compared {
		addComparisons(status, held, listed)
	}
	return status, nil
}

// keepInSight records those of the machines that have no instance in the new state. A replacement of the state drops all
// orphans, and only a provider that can be listed would bring them back. It returns warnings: the replacement stands.
func (s clusterService) keepInSight(ctx context.Context, machines []autoscaling.Orphan) []string {
	const batch = 500
	for chunk := range slices.Chunk(machines, batch) {
		err := s.node.Do(context.WithoutCancel(ctx), func(tx *fsm.Tx) error {
			for _, m := range chunk {
				m.FirstSeen = tx.Now()
				reports.RecordOrphan(tx, m)
			}
			return nil
		})
		if err != nil {
			return []string{"doctor will name machines without an instance only once they are listed: " + err.Error()}
		}
	}
	return nil
}
