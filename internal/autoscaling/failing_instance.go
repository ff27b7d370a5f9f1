package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// FailingInstance is a group's last instance that failed nearly all its requests while its peers served theirs.
type FailingInstance struct {
	Instance  InstanceID `cbor:"1,keyasint,omitempty"`
	StartTime Time       `cbor:"2,keyasint,omitempty" time:"since"`
	Reason    note.Note  `cbor:"3,keyasint,omitempty"`
}

// IsFailing reports whether i is the group's FailingInstance, and so gets no more requests and is to be replaced. It is always
// false if the health check has KeepFailing.
func (g *Group) IsFailing(i *Instance) bool {
	return g.FailingInstance != nil && g.FailingInstance.Instance == i.ID && !g.HealthCheck.KeepFailing
}
