package apply

import "github.com/asctl/as/cmd/asctl/resource"

// checkOverride refuses a service that conflicts with its group's override, the temporary bounds that no apply undoes. A service
// that runs once needs a minimum of 0, and an exclusive one a maximum of 1. The server's dry run cannot check this: it does not
// see a group as exclusive before the group has shrunk.
func (p *planner) checkOverride(t *Turn) {
	o := t.had.GetOverride()
	if o == nil {
		return
	}
	var conflict string
	switch {
	case t.Once && o.GetMinSize() > 0:
		conflict = "runs once, but its override would start it again and again"
	case t.Group.Exclusive && o.GetMaxSize() != 1:
		conflict = "becomes exclusive, which takes a maximum of 1, but it has an override"
	default:
		return
	}
	p.refuse("service %s %s (%s); to end that: %s",
		t.Name, conflict, resource.DescribeOverride(o), resource.CommandOn(t.had.Name, "group override", "--clear"))
}
