package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordProviderStore records which store a provider keeps its machines in, at first
// use and after ForgetMachines. A provider that later shows another store is reported
// as down.
func RecordProviderStore(tx *fsm.Tx, provider, store string) {
	if s := tx.ProviderStore(provider); s == nil || s.Store == "" {
		tx.PutProviderStore(&autoscaling.ProviderStore{Provider: provider, Store: store, Time: tx.Now()})
	}
}

// RecordCatalog records what a provider offers, once its store is recorded.
func RecordCatalog(tx *fsm.Tx, provider string, c autoscaling.Catalog) {
	if was := tx.ProviderStore(provider); was != nil {
		s := *was
		s.Catalog = new(CatalogToRecord(tx.Reader, provider, c))
		tx.PutProviderStore(&s)
	}
}

// RecordProviderDown records on a group that its provider cannot be reached or shows
// another store. Nothing is launched or replaced meanwhile.
func RecordProviderDown(tx *fsm.Tx, group autoscaling.UID, provider string, message note.Note) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionProviderDown, provider, message)
	})
}

// RecordProviderUp ends what RecordProviderDown recorded.
func RecordProviderUp(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		lifecycle.ExtendComeback(g, tx.Now())
		return lifecycle.ClearCondition(tx, g, autoscaling.ConditionProviderDown)
	})
}

// RecordDependencies records which pools and access lists of a group cannot be used; an
// empty message: all of them can.
func RecordDependencies(tx *fsm.Tx, group autoscaling.UID, message note.Note) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if message == "" {
			return lifecycle.ClearCondition(tx, g, autoscaling.ConditionDependencyMissing)
		}
		return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionDependencyMissing, "NOT_USABLE", message)
	})
}

// RecordDegraded records that the service itself failed on the group; an empty message:
// it works again.
func RecordDegraded(tx *fsm.Tx, group autoscaling.UID, message note.Note) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if message == "" {
			return lifecycle.ClearCondition(tx, g, autoscaling.ConditionDegraded)
		}
		return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionDegraded, "INTERNAL", message)
	})
}
