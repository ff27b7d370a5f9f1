package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// Offering is the room for instances of a version on one host, or at a provider without hosts.
type Offering struct {
	Provider, Zone, Host string
	Instances            int64
	Unlimited            bool
	Obstacle             note.Note // why none fits
}

// OfferingsFor returns the room for instances of the version, by host.
func OfferingsFor(r fsm.Reader, v *autoscaling.ConfigurationVersion, now autoscaling.Time) (all []Offering) {
	anyGroup := &autoscaling.Group{}
	demand := placement.DemandOf(&anyGroup.GroupSpec, &v.Template)
	for h := range r.Hosts(v.Template.Provider) {
		o := Offering{Provider: h.Provider, Zone: h.Zone, Host: h.ID}
		taken, _ := r.HostUse("", h.Provider, h.ID)
		if h.IsOpen() && !h.Rests(now) && h.HasLabels(v.Template.HostSelector) {
			o.Instances, o.Unlimited = demand.Fit(h.Allocatable(), taken)
		}
		if o.Instances == 0 && !o.Unlimited {
			o.Obstacle = obstacleOnHost(r, h, anyGroup, v, now)
		}
		all = append(all, o)
	}
	if len(all) == 0 && !r.TakesHosts(v.Template.Provider) {
		all = []Offering{{Provider: v.Template.Provider, Unlimited: true}}
	}
	return all
}
