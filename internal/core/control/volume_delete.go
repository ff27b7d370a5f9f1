package control

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// ListedVolume is what a host has answered about a volume's name.
type ListedVolume struct {
	Host    HostName
	Failure string // why it has not answered
	Exists  bool
	Marked  bool
	Mounted bool   // by a container
	Below   string // the volume in which a kept one lies
	// Namespace is that of the group for which the host keeps it, if it does.
	Namespace string
}

// ChooseVolumeToDelete returns the copy that the request means, if it may be deleted. It writes nothing. A copy that
// does not exist has only its record left.
func (o Operations) ChooseVolumeToDelete(tx *fsm.Tx, req VolumeRequest, listed []ListedVolume) (ListedVolume, error) {
	if hold := tx.Hold(); hold != nil {
		return ListedVolume{}, hold.Refusal()
	}
	copies := req.copiesAmong(tx, listed)
	if len(copies) == 0 {
		return ListedVolume{}, req.noSuchCopy()
	}
	var hosts []string
	for _, c := range copies {
		hosts = append(hosts, c.Host.Provider+"/"+c.Host.ID)
	}
	if len(copies) > 1 {
		return ListedVolume{}, autoscaling.FieldErrorf("host",
			"hosts %s may each have a volume %s: name one", strings.Join(hosts, ", "), req.Volume)
	}
	return copies[0], req.checkUnused(tx.Reader, copies[0])
}

func (req VolumeRequest) noSuchCopy() error {
	where := ""
	if req.Host != "" {
		where = " on host " + req.Host
	}
	return autoscaling.Errorf(autoscaling.NotFound,
		"namespace %s has no volume %s%s: see `asctl volume list`", req.Namespace, req.Volume, where)
}

// copiesAmong returns the namespace's copy that has the data, or else all that it may have. A volume of no group is for
// those who edit all namespaces.
func (req VolumeRequest) copiesAmong(tx *fsm.Tx, listed []ListedVolume) (copies []ListedVolume) {
	editsAll := tx.Rights == nil || tx.Rights.EditsAll()
	var homes []ListedVolume
	for _, c := range listed {
		namespace := req.namespaceOf(tx.Reader, c)
		isUnowned := namespace == "" && editsAll
		switch {
		case namespace != req.Namespace && !isUnowned:
		case req.homeOn(tx.Reader, c.Host) != nil:
			homes = append(homes, c)
		case c.Exists, c.Failure != "":
			copies = append(copies, c)
		}
	}
	if len(homes) > 0 {
		return homes
	}
	return copies
}

func (req VolumeRequest) homeOn(r fsm.Reader, host HostName) *autoscaling.VolumeHome {
	home := r.VolumeHome(host.Provider, req.Volume)
	if home == nil || home.Host != host.ID {
		return nil
	}
	return home
}

// namespaceOf returns whose a copy is, or "". A record without a store proves nothing: any launch can write one.
func (req VolumeRequest) namespaceOf(r fsm.Reader, c ListedVolume) string {
	if owner := r.VolumeOwner(c.Host.Provider, req.Volume, c.Host.ID); owner != nil {
		return owner.Namespace
	}
	home := req.homeOn(r, c.Host)
	if c.Namespace != "" || home == nil || home.Store == "" {
		return c.Namespace
	}
	if g := r.Group(home.Group); g != nil {
		return g.Namespace
	}
	return home.Mount.Namespace
}

func (req VolumeRequest) checkUnused(r fsm.Reader, c ListedVolume) error {
	if err := checkNotMoving(r, c.Host.Provider, req.Volume); err != nil {
		return err
	}
	groups := slices.Concat(req.groupsMounting(r, c, req.Volume), req.groupsMounting(r, c, c.Below))
	switch {
	case len(groups) > 0 && req.isInNamespace(groups[0]):
		return autoscaling.Errorf(autoscaling.InUse, "group %s mounts volume %s on host %s: "+
			"delete the group, or deploy a version without the volume", groups[0].ID, req.Volume, c.Host.ID)
	case len(groups) > 0:
		return autoscaling.Errorf(autoscaling.InUse, "a group of another namespace mounts volume %s", req.Volume)
	case c.Failure != "":
		return autoscaling.Errorf(autoscaling.WrongState, "host %s does not respond", c.Host.ID)
	case c.Mounted:
		return autoscaling.Errorf(autoscaling.InUse,
			"a container mounts volume %s on host %s: see `asctl volume list`", req.Volume, c.Host.ID)
	}
	return nil
}

// groupsMounting returns the groups whose next machine may get the volume of that name on the copy's host.
func (req VolumeRequest) groupsMounting(r fsm.Reader, c ListedVolume, name string) (groups []*autoscaling.Group) {
	if c.Marked {
		return nil
	}
	var followers []*autoscaling.Group
	if home := r.VolumeHome(c.Host.Provider, name); home != nil {
		followers = moves.Followers(r, home)
		if home.Host == c.Host.ID || home.Store == "" {
			groups = slices.Clone(followers)
		}
	}
	for g := range r.Groups(req.namespaceOf(r, c)) {
		v := assess.ConfigurationOf(r, g)
		mounts, _ := v.Mounts(name)
		isFree := g.State != autoscaling.GroupDeleted && !slices.Contains(followers, g)
		if mounts && isFree && v.Template.Provider == c.Host.Provider {
			groups = append(groups, g)
		}
	}
	return groups
}

// ForgetVolume removes the record of a volume that its host has deleted. A group that has come to follow it meanwhile
// keeps the record.
func (o Operations) ForgetVolume(tx *fsm.Tx, req VolumeRequest, host HostName) {
	home := req.homeOn(tx.Reader, host)
	if home != nil && len(moves.Followers(tx.Reader, home)) == 0 {
		tx.DeleteVolumeHome(host.Provider, req.Volume)
	}
	if tx.VolumeHome(host.Provider, req.Volume) == nil { // so it was no old copy
		backups.ReleaseDeleted(tx, req.Namespace, req.Volume, home)
		if home != nil && !home.Left {
			lifecycle.UndoPreDeploys(tx, cmp.Or(home.Mount.Namespace, home.Namespace, req.Namespace), "")
		}
	}
	if h := tx.Host(host.Provider, host.ID); h != nil {
		lifecycle.EmitHost(tx, h, note.VolumeDeleted(req.name(), req.Volume, h.ID))
	}
}
