package control

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// How many resources of a kind there may be.
const (
	MaxConfigurations = 10_000 // per namespace
	MaxVersions       = 10_000 // per configuration
	MaxGroups         = 100_000
	MaxNamed          = 1_000 // instances named in one request
)

// checkEtag refuses a change to another revision than the caller has seen.
func checkEtag(resource, want string, m *autoscaling.Meta) error {
	if want == "" || want == m.Etag() {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.EtagMismatch, "%s has changed: its etag is %q, not %q", resource, m.Etag(), want)
	err.Resource = resource
	return err
}

func alreadyExists(resource string) error {
	err := autoscaling.Errorf(autoscaling.AlreadyExists, "%s", describe(resource, "already exists"))
	err.Resource = resource
	return err
}

// changeableGroup returns the group if it is not being deleted.
func changeableGroup(tx *fsm.Tx, name GroupName) (*autoscaling.Group, error) {
	g, err := FindGroup(tx.Reader, name)
	if err != nil {
		return nil, err
	}
	return g, checkChangeable(g)
}

func checkChangeable(g *autoscaling.Group) error {
	if g.State != autoscaling.GroupDeleting {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.GroupIsDeleting, "group %s is being deleted", g.ID)
	err.Resource = groupResource(g)
	return err
}

func groupResource(g *autoscaling.Group) string { return autoscaling.GroupResource(g.Namespace, g.ID) }

// checkLimit refuses one more resource if there are as many as allowed.
func checkLimit[T any](what string, there iter.Seq[T], most int) error {
	n := 0
	for range there {
		if n++; n >= most {
			return autoscaling.Errorf(autoscaling.LimitExceeded, "limit reached: at most %d %s", most, what)
		}
	}
	return nil
}

// newMeta returns the metadata of a resource that is created now. The uid is missing.
func newMeta(tx *fsm.Tx, namespace string, m NewMeta) autoscaling.Meta {
	return autoscaling.Meta{
		Namespace: namespace, ID: m.ID, Labels: m.Labels, ExternalNames: m.ExternalNames, DialectFields: m.DialectFields,
		CreateTime: tx.Now(), UpdateTime: tx.Now(), Revision: 1,
	}
}

// touchMeta counts a change that users can see.
func touchMeta(tx *fsm.Tx, m *autoscaling.Meta) {
	m.Revision++
	m.UpdateTime = tx.Now()
}

// fixedMeta returns the changed metadata with only those changes that callers may make.
func fixedMeta(was, changed autoscaling.Meta) autoscaling.Meta {
	was.Labels, was.ExternalNames, was.DialectFields = changed.Labels, changed.ExternalNames, changed.DialectFields
	return was
}

// usableVersion returns the version of the group that resolve finds, if its provider accepts it.
func (o Operations) usableVersion(r fsm.Reader, g *autoscaling.Group,
	resolve func(fsm.Reader, *autoscaling.Group) (*autoscaling.ConfigurationVersion, *autoscaling.Error),
) (*autoscaling.ConfigurationVersion, *autoscaling.Error) {
	v, problem := resolve(r, g)
	if problem != nil {
		return nil, problem
	}
	if err := o.Platform.ValidateTemplate(&v.Template); err != nil {
		return nil, assess.MissingDependency("configuration", note.VersionUnusable(assess.RefOf(r, v).Name, v.Version, err))
	}
	if problem := o.checkSecretsOpen(r, g.Namespace, v); problem != nil {
		return nil, problem
	}
	return v, nil
}

// checkLaunchable returns why the group cannot launch now. A launch begins only if
// everything that a new instance needs is there.
func (o Operations) checkLaunchable(r fsm.Reader, g *autoscaling.Group) *autoscaling.Error {
	v, problem := o.usableVersion(r, g, assess.ResolveConfiguration)
	if problem != nil {
		return problem
	}
	return assess.CheckAttachments(o.Platform, g, v)
}
