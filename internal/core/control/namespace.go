package control

import (
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
)

// MaxNamespaces is how many namespaces there may be.
const MaxNamespaces = 10_000

// FindNamespace looks a namespace up by id or uid. The default namespace always exists, and so
// does one that holds something: earlier versions kept no records of namespaces.
func FindNamespace(r fsm.Reader, id string) (*autoscaling.Namespace, error) {
	if n := r.Namespace(id); n != nil {
		return n, nil
	}
	if id == autoscaling.DefaultNamespace || r.UsesNamespace(id) {
		return unrecorded(id), nil
	}
	if autoscaling.IsUID(id) {
		for n := range r.Namespaces() {
			if n.UID == autoscaling.UID(id) {
				return n, nil
			}
		}
	}
	return nil, notFound(autoscaling.NamespaceResource(id))
}

// unrecorded returns a namespace that has no record yet.
func unrecorded(id string) *autoscaling.Namespace {
	return &autoscaling.Namespace{Meta: autoscaling.Meta{ID: id}}
}

// Namespaces returns all namespaces by id.
func Namespaces(r fsm.Reader) []*autoscaling.Namespace {
	all := slices.Collect(r.Namespaces())
	for _, id := range append(r.NamespacesInUse(), autoscaling.DefaultNamespace) {
		at, found := slices.BinarySearchFunc(all, id, func(n *autoscaling.Namespace, id string) int { return strings.Compare(n.ID, id) })
		if !found {
			all = slices.Insert(all, at, unrecorded(id))
		}
	}
	return all
}

// CreateNamespaceRequest asks for a new namespace.
type CreateNamespaceRequest struct {
	NewMeta
	Quotas []autoscaling.Quota
}

// UpdateNamespaceRequest has all that callers set of a namespace, changed or not.
type UpdateNamespaceRequest struct {
	ID   string
	Etag string // "": any revision

	Labels, ExternalNames map[string]string
	Quotas                []autoscaling.Quota
}

// DeleteNamespaceRequest asks to delete a namespace.
type DeleteNamespaceRequest struct {
	ID string
}

// CreateNamespace creates a namespace.
func (o Operations) CreateNamespace(tx *fsm.Tx, req CreateNamespaceRequest) (*autoscaling.Namespace, error) {
	n := autoscaling.Namespace{Meta: newMeta(tx, "", req.NewMeta), Quotas: slices.Clone(req.Quotas)}
	if err := checkNamespace(tx, &n); err != nil {
		return nil, err
	}
	if _, err := FindNamespace(tx.Reader, n.ID); err == nil {
		return nil, alreadyExists(autoscaling.NamespaceResource(n.ID))
	}
	if err := checkLimit("namespaces", tx.Namespaces(), MaxNamespaces); err != nil {
		return nil, err
	}
	n.UID = tx.NewUID()
	tx.PutNamespace(&n)
	tx.Emit(namespaceEvent(n.ID, autoscaling.EventNamespaceCreated))
	return &n, nil
}

// UpdateNamespace changes a namespace. What exceeds a lower quota stays.
func (o Operations) UpdateNamespace(tx *fsm.Tx, req UpdateNamespaceRequest) (*autoscaling.Namespace, error) {
	was, err := FindNamespace(tx.Reader, req.ID)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(autoscaling.NamespaceResource(was.ID), req.Etag, &was.Meta); err != nil {
		return nil, err
	}
	n := *was
	n.Labels, n.ExternalNames, n.Quotas = req.Labels, req.ExternalNames, slices.Clone(req.Quotas)
	if err := checkNamespace(tx, &n); err != nil {
		return nil, err
	}
	if maps.Equal(n.Labels, was.Labels) && maps.Equal(n.ExternalNames, was.ExternalNames) && slices.Equal(n.Quotas, was.Quotas) {
		return was, nil
	}
	if n.UID == "" {
		n.UID, n.CreateTime = tx.NewUID(), tx.Now()
	}
	touchMeta(tx, &n.Meta)
	tx.PutNamespace(&n)
	tx.Emit(o.withFields(byCaller(tx, namespaceEvent(n.ID, autoscaling.EventNamespaceUpdated)), was, &n))
	return &n, nil
}

// DeleteNamespace deletes a namespace that holds nothing but pushed images.
func (o Operations) DeleteNamespace(tx *fsm.Tx, req DeleteNamespaceRequest) error {
	n, err := FindNamespace(tx.Reader, req.ID)
	if err != nil {
		return err
	}
	refuse := func(format string) error {
		err := autoscaling.Errorf(autoscaling.InUse, format, n.ID)
		err.Resource = autoscaling.NamespaceResource(n.ID)
		return err
	}
	switch {
	case n.ID == autoscaling.DefaultNamespace:
		return refuse("namespace %s cannot be deleted")
	case tx.HasMetricSources(n.ID):
		return refuse("namespace %s has metric sources; delete them first")
	case len(slices.Collect(tx.Secrets(n.ID))) > 0:
		return refuse("namespace %s has secrets; delete them first")
	case tx.UsesNamespace(n.ID):
		return refuse("namespace %s has groups, configurations or notification targets; delete them first")
	}
	for _, i := range slices.Collect(tx.PushedImages(n.ID)) {
		tx.DeletePushedImage(i)
	}
	tx.DeleteNamespace(n.ID)
	if backups.HasHadData(tx.Reader, n) {
		backups.RecordDeletion(tx, n.ID)
	}
	tx.Emit(namespaceEvent(n.ID, autoscaling.EventNamespaceDeleted))
	return nil
}

func checkNamespace(tx *fsm.Tx, n *autoscaling.Namespace) error {
	if err := autoscaling.ValidateMeta("namespace_id", &n.Meta); err != nil {
		return err
	}
	if err := autoscaling.NormalizeQuotas(n.Quotas); err != nil {
		return err
	}
	return checkExternalNames(&n.Meta, metas(func(n *autoscaling.Namespace) *autoscaling.Meta { return &n.Meta }, tx.Namespaces()))
}

func namespaceEvent(id string, t autoscaling.EventType) autoscaling.Event {
	return autoscaling.Event{Type: t, Namespace: id, Subject: id}
}
