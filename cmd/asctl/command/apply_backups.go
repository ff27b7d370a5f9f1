package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// listingTimeout is how long an apply waits for the cluster's listing of its repository. One that hangs has
	// failed by then.
	listingTimeout  = 30 * time.Second
	listingInterval = 500 * time.Millisecond
)

func addRestoreFlags(c *call, r *apply.Restore) {
	flags := c.command.Flags()
	flags.BoolVar(&r.IsWanted, "restore", false, "restore each volume that no host has, before its group starts")
	flags.StringVar(&r.FromCluster, "from-cluster", "", "with --restore, take only backups of the cluster with this `id`")
}

func checkRestoreFlags(r apply.Restore) error {
	if r.FromCluster != "" && !r.IsWanted {
		return errors.New("--from-cluster needs --restore")
	}
	return nil
}

// namespaceBackups reads and restores the backups of one namespace for an apply.
type namespaceBackups struct {
	*call
	// namespace is the full name.
	namespace string
	restore   apply.Restore
}

// plan calls makePlan with the backups, and again while that waits for a listing of the repository.
func (n namespaceBackups) plan(ctx context.Context, makePlan func(apply.Backups) (*apply.BackupPlan, error)) error {
	var deadline time.Time
	for {
		backups, err := n.read(ctx)
		if err != nil {
			return fmt.Errorf("the backups of namespace %s: %w", resource.NamespaceIn(n.namespace), err)
		}
		p, err := makePlan(backups)
		if err == nil && p.NeedsFound && !n.restore.IsWanted {
			backups.Found = n.findIfPossible(ctx)
			p, err = makePlan(backups)
		}
		switch {
		case err != nil || !p.AwaitsListing:
			return err
		case deadline.IsZero():
			n.Note("waiting until the cluster has read its backup repository")
			deadline = n.Now().Add(min(listingTimeout, cmp.Or(n.Flags.Timeout, listingTimeout)))
		case n.Now().After(deadline):
			return nil
		}
		if err := client.Sleep(ctx, listingInterval); err != nil {
			return err
		}
	}
}

func (n namespaceBackups) read(ctx context.Context) (b apply.Backups, _ error) {
	conn, err := n.Connect()
	if err != nil {
		return b, err
	}
	service := pb.NewBackupServiceClient(conn)
	b.Status, err = service.GetBackupStatus(ctx, &pb.GetBackupStatusRequest{Parent: n.namespace})
	if !n.restore.IsWanted || !b.Status.GetListed() {
		return b, unlessWithheld(err)
	}
	found, err := service.FindBackups(ctx, &pb.FindBackupsRequest{Parent: n.namespace})
	b.Found = found.GetBackups()
	return b, err
}

// findIfPossible returns the backups, or nil if the repository does not respond in time.
func (n namespaceBackups) findIfPossible(ctx context.Context) []*pb.Backup {
	ctx, cancel := context.WithTimeout(ctx, listingTimeout)
	defer cancel()
	m, err := n.Call(ctx, "FindBackups", &pb.FindBackupsRequest{Parent: n.namespace})
	if err != nil {
		n.Note("warning: not checked: which backups the policies of the files remove: %v", err)
	}
	found, _ := m.(*pb.FindBackupsResponse)
	return found.GetBackups()
}

// reclaim precedes the documents. Without it, a group would start empty in the place of a deleted volume.
func (n namespaceBackups) reclaim(ctx context.Context, p *apply.BackupPlan) error {
	if len(p.Reclaimed) == 0 || n.Flags.DryRun {
		return nil
	}
	_, err := n.Call(ctx, "ReclaimBackups", &pb.ReclaimBackupsRequest{Parent: n.namespace, VolumeIds: p.Reclaimed})
	return err
}

// restoreGroup restores the missing volumes of the group with the id, or follows the restore that runs.
func (n namespaceBackups) restoreGroup(ctx context.Context, id string) error {
	request := &pb.RestoreVolumesRequest{Parent: n.namespace, All: true, Group: id, FromCluster: n.restore.FromCluster}
	m, err := n.Call(ctx, "RestoreVolumes", request)
	if client.Reason(err) == "ACTIVITY_IN_PROGRESS" { // a failover may have lost the response
		request.RequestId = ""
		m, err = n.Call(ctx, "RestoreVolumes", request)
	}
	response, _ := m.(*pb.RestoreVolumesResponse)
	if err == nil {
		noteRestores(n.call, response)
		err = awaitRestores(ctx, n.call, response)
	}
	if err != nil {
		return fmt.Errorf("restore the volumes of %s: %w", id, err)
	}
	for _, r := range response.Restores {
		n.report(resource.Volumes, n.namespace+"/volumes/"+r.Volume, "restored")
	}
	return nil
}

func (n namespaceBackups) showDryRun(p *apply.BackupPlan) {
	for _, b := range p.Restores {
		n.report(resource.Volumes, n.namespace+"/volumes/"+b.Volume, "restored from "+resource.DescribeBackup(b))
		warnIfShrunk(n.call, b)
	}
}

// restoreDifferences returns the texts of diff for the volumes that an apply would restore.
func restoreDifferences(p *apply.BackupPlan) (texts []string) {
	for _, b := range p.Restores {
		const format = "--- server Volume %s is on no host\n+++ is restored from %s\n"
		texts = append(texts, fmt.Sprintf(format, b.Volume, resource.DescribeBackup(b)))
	}
	return texts
}

// runStaleTask starts the task of the group with the id if a volume was restored or emptied since it ran.
func (n namespaceBackups) runStaleTask(ctx context.Context, id string) (started bool, _ error) {
	name := n.namespace + "/groups/" + id
	m, err := n.Call(ctx, "GetGroup", &pb.GetGroupRequest{Name: name})
	g, _ := m.(*pb.Group)
	runs := resource.RefreshRuns(g.GetRefresh()) || g.GetPreDeployStatus().GetWaitReason() != ""
	if runs || !g.GetPreDeployStatus().GetStale() {
		return false, err
	}
	_, err = n.Call(ctx, "RefreshGroup", &pb.RefreshGroupRequest{Name: name})
	if err != nil && client.Reason(err) != "NO_CHANGE" { // another command may have been first
		return false, fmt.Errorf("run %s again on the replaced data: %w", id, err)
	}
	n.report(resource.Groups, name, "deployed again")
	return true, nil
}
