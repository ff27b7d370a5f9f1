package apply

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// loss is a host name or a volume that a service has, and would not have.
type loss struct {
	what string
	// flag is the one that gave it to the service, and is missing now; "" if it came from the files.
	flag string
	// removal is the flag that drops it on purpose.
	removal string
	// isPartial reports that the service keeps another of its host names.
	isPartial bool
}

// checkLosses refuses a loss that comes from a forgotten flag or file, and warns of the others. Package data has the
// warnings about volumes. A site that stays reachable is never refused: scripts drop a second name in that way.
func (p *planner) checkLosses(t *Turn) {
	if t.IsNew() {
		return
	}
	lost := slices.DeleteFunc(p.lostRoutes(t.had), func(r route) bool { return p.wasOnlyShared(t, r) })
	files := p.forgottenFiles(t.last)
	refusals := len(p.Refusals)
	var remedy string
	for _, l := range slices.Concat(p.hostnameLosses(t, lost), p.volumeLosses(t)) {
		forgotten := cmp.Or(l.flag, files)
		switch {
		case forgotten == "":
		case l.isPartial:
			remedy = "; to keep it, repeat " + forgotten
		case l.flag != "":
			p.refuse("service %s would lose %s: repeat %s, or put it into the files; to remove it, give %s",
				t.Name, l.what, l.flag, l.removal)
		default:
			p.refuse("service %s would lose %s: repeat %s; to remove it, give %s", t.Name, l.what, files, l.removal)
		}
	}
	if len(lost) > 0 && len(p.Refusals) == refusals {
		p.warn("service %s loses the host name %s%s", t.Name, hostnamesOf(lost), remedy)
	}
	for _, port := range without(t.ran.GetPorts(), slices.Concat(t.Configuration.Ports, p.image(t.ID).GetPorts())) {
		p.warn("service %s loses port %d", t.Name, port)
	}
	for _, port := range p.keptPorts(t.Service, t.last) {
		p.note("service %s keeps port %s of an earlier --port; to remove it, give --port %[1]s=", t.Name, port)
	}
}

// wasOnlyShared reports whether the service has the route for a handover that has not ended.
func (p *planner) wasOnlyShared(t *Turn, r route) bool {
	isHeir := func(g *pb.Group) bool { return g != t.had && slices.Contains(routesOf(g), r) }
	return t.stillServes(r) && slices.ContainsFunc(p.groups(), isHeir)
}

// forgottenFiles returns the flags for the files that the last apply had and this one lacks, or "".
func (p *planner) forgottenFiles(last record) string {
	var flags []string
	for _, name := range missingFiles(last.files, p.Files) {
		flags = append(flags, "-f "+name)
	}
	for _, name := range missingFiles(last.envFiles, p.EnvFiles) {
		flags = append(flags, "--env-file "+name)
	}
	return strings.Join(flags, " ")
}

// missingFiles counts each name, since compose.yaml and prod/compose.yaml are recorded under the same one.
func missingFiles(had, given []string) []string {
	missing := slices.Clone(had)
	for _, name := range given {
		if n := slices.Index(missing, name); n >= 0 {
			missing = slices.Delete(missing, n, n+1)
		}
	}
	for n, name := range missing {
		if slices.Contains(given, name) {
			missing[n] = ".../" + name
		}
	}
	return missing
}

// hostnameLosses returns those that no flag asks for. Other values of --hostname replace its earlier ones.
func (p *planner) hostnameLosses(t *Turn, lost []route) []loss {
	typed := valuesFor(t.Service, "=", p.Flags.Hostnames)
	wasFlag := func(r route) bool { return r.isIn(t.last.hostnames) }
	if len(typed) > 0 {
		lost = slices.DeleteFunc(slices.Clone(lost), wasFlag)
	}
	if len(lost) == 0 || slices.Contains(typed, "") {
		return nil
	}
	kept := common(routesOf(t.had), routesOf(t.Group))
	l := loss{what: "its host name", removal: "--hostname " + t.Name + "=", isPartial: len(kept) > 0}
	if len(routesOf(t.Group)) > 0 {
		l.what += " " + hostnamesOf(lost)
	}
	if slices.ContainsFunc(lost, wasFlag) {
		l.flag = l.removal + strings.Join(t.last.hostnames, " "+l.removal)
	}
	return []loss{l}
}

// volumeLosses returns the named volumes that the service would lose, and about whose paths no flag says anything.
func (p *planner) volumeLosses(t *Turn) (losses []loss) {
	for _, m := range data.Dropped(t.ran, t.Configuration) {
		earlier, name := p.flagOf(t, m)
		isAskedFor := func(value string) bool {
			place, volume, _ := strings.Cut(value, "=")
			movesIt := name != "" && volume == name
			return path.Clean(place) == m.Path || place == earlier || movesIt
		}
		switch {
		case slices.ContainsFunc(valuesFor(t.Service, ":", p.Flags.Volumes), isAskedFor):
		case earlier != "":
			removal := "--volume " + t.Name + ":" + earlier + "="
			losses = append(losses, loss{what: "its volume at " + earlier, flag: removal + name, removal: removal})
		default:
			losses = append(losses, loss{what: "its " + m.String(), removal: "--volume " + t.Name + ":" + m.Path + "="})
		}
	}
	return losses
}

// flagOf returns the two sides of the --volume that has given the service a mount, or nothing. Its place may be the
// mount's source, which the configuration does not have.
func (p *planner) flagOf(t *Turn, m data.Mount) (place, name string) {
	for _, value := range t.last.volumes {
		place, name, _ = strings.Cut(value, "=")
		if path.Clean(place) == m.Path || p.project.Name+"_"+name == m.Volume || name == m.Volume {
			return place, name
		}
	}
	return "", ""
}
