package changeset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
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

// Backups reads and restores the backups of one namespace for an apply.
type Backups struct {
	*app.App
	// Namespace is the full name.
	Namespace string
	Restore   apply.Restore
}

// Plan calls makePlan with the backups, and again while that waits for a listing of the repository.
func (n Backups) Plan(ctx context.Context, makePlan func(apply.Backups) (*apply.BackupPlan, error)) error {
	var deadline time.Time
	for {
		backups, err := n.read(ctx)
		if err != nil {
			return fmt.Errorf("the backups of namespace %s: %w", resource.NamespaceIn(n.Namespace), err)
		}
		p, err := makePlan(backups)
		if err == nil && p.NeedsFound && !n.Restore.IsWanted {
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

func (n Backups) read(ctx context.Context) (b apply.Backups, _ error) {
	conn, err := n.Connect()
	if err != nil {
		return b, err
	}
	service := pb.NewBackupServiceClient(conn)
	b.Status, err = service.GetBackupStatus(ctx, &pb.GetBackupStatusRequest{Parent: n.Namespace})
	if !n.Restore.IsWanted || !b.Status.GetListed() {
		return b, UnlessWithheld(err)
	}
	found, err := service.FindBackups(ctx, &pb.FindBackupsRequest{Parent: n.Namespace})
	b.Found = found.GetBackups()
	return b, err
}

// findIfPossible returns the backups, or nil if the repository does not respond in time.
func (n Backups) findIfPossible(ctx context.Context) []*pb.Backup {
	ctx, cancel := context.WithTimeout(ctx, listingTimeout)
	defer cancel()
	m, err := n.Call(ctx, "FindBackups", &pb.FindBackupsRequest{Parent: n.Namespace})
	if err != nil {
		n.Note("warning: not checked: which backups the policies of the files remove: %v", err)
	}
	found, _ := m.(*pb.FindBackupsResponse)
	return found.GetBackups()
}

// Reclaim precedes the documents. Without it, a group would start empty in the place of a deleted volume.
func (n Backups) Reclaim(ctx context.Context, p *apply.BackupPlan) error {
	if len(p.Reclaimed) == 0 || n.Flags.DryRun {
		return nil
	}
	_, err := n.Call(ctx, "ReclaimBackups", &pb.ReclaimBackupsRequest{Parent: n.Namespace, VolumeIds: p.Reclaimed})
	return err
}

// RestoreGroup restores the missing volumes of the group with the id, or follows the restore that runs.
func (n Backups) RestoreGroup(ctx context.Context, id string) error {
	request := &pb.RestoreVolumesRequest{Parent: n.Namespace, All: true, Group: id, FromCluster: n.Restore.FromCluster}
	m, err := n.Call(ctx, "RestoreVolumes", request)
	if client.Reason(err) == "ACTIVITY_IN_PROGRESS" { // a failover may have lost the response
		request.RequestId = ""
		m, err = n.Call(ctx, "RestoreVolumes", request)
	}
	response, _ := m.(*pb.RestoreVolumesResponse)
	if err == nil {
		n.NoteRestores(response)
		err = n.AwaitRestores(ctx, response)
	}
	if err != nil {
		return fmt.Errorf("restore the volumes of %s: %w", id, err)
	}
	for _, r := range response.Restores {
		n.Report(resource.Volumes, n.Namespace+"/volumes/"+r.Volume, "restored")
	}
	return nil
}

// ShowDryRun prints the restores of the plan.
func (n Backups) ShowDryRun(p *apply.BackupPlan) {
	for _, b := range p.Restores {
		n.Report(resource.Volumes, n.Namespace+"/volumes/"+b.Volume, "restored from "+resource.DescribeBackup(b))
		n.WarnIfShrunk(b)
	}
}

// RestoreDifferences returns the texts of diff for the volumes that an apply would restore.
func RestoreDifferences(p *apply.BackupPlan) (texts []string) {
	for _, b := range p.Restores {
		const format = "--- server Volume %s is on no host\n+++ is restored from %s\n"
		texts = append(texts, fmt.Sprintf(format, b.Volume, resource.DescribeBackup(b)))
	}
	return texts
}

// RunStaleTask starts the task of the group with the id if a volume was restored or emptied since it ran.
func (n Backups) RunStaleTask(ctx context.Context, id string) (started bool, _ error) {
	name := n.Namespace + "/groups/" + id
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
	n.Report(resource.Groups, name, "deployed again")
	return true, nil
}

// ShowMessages prints those of a plan. The error has its refusals.
func ShowMessages(c *app.App, m apply.Messages) error {
	for _, warning := range m.Warnings {
		c.Note("warning: %s", warning)
	}
	if len(m.Refusals) > 0 {
		return errorOfRefusals(m.Refusals)
	}
	for _, note := range m.Notes {
		c.Note("note: %s", note)
	}
	return nil
}

func errorOfRefusals(refusals []apply.Refusal) error {
	var failures []error
	for _, r := range refusals {
		err := errors.New(r.Text)
		if r.IsConflict {
			err = app.Exit{Code: app.ExitConflict, Err: err}
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
