package proxmox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

const releasedNotice = "AS has released this machine. The next line keeps its address taken, and lets you attach it again.\n\n"

// Resolve implements cloud.Resolver. It takes a server's id, a VMID or a name.
func (p *platform) Resolve(ctx context.Context, text string) (found []cloud.Server, err error) {
	if vmid, origin := splitID(text); vmid != 0 && strings.HasPrefix(origin, "i-") {
		server, err := p.Get(ctx, text)
		return []cloud.Server{server}, err
	}
	s, err := p.overview(ctx)
	if err != nil {
		return nil, err
	}
	known := p.allKnown()
	for _, vmid := range slices.Sorted(maps.Keys(s.vms)) {
		name := cmp.Or(s.vms[vmid].Name, known[vmid].Name) // an overview has it from the statistics
		if strconv.Itoa(vmid) != text && name != text {
			continue
		}
		v, err := p.read(ctx, s.vms[vmid])
		if err != nil {
			return nil, err
		}
		if p.originOf(v) == "" {
			return nil, providers.Errorf(providers.Unauthorized,
				"AS has not launched VM %d, or it is a copy or a backup that AS does not know: attach a machine that AS has released", vmid)
		}
		server, err := p.observe(ctx, s, v)
		if err != nil {
			return nil, err
		}
		found = append(found, server)
	}
	return found, nil
}

// Relabel keeps the rest of the mark, and with it the machine's id, its address and its seed.
func (p *platform) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	v, _, err := p.locate(ctx, s.ID)
	if err != nil {
		return err
	}
	if err := v.checkUnlocked(); err != nil {
		return err
	}
	if !maps.Equal(v.mark.Labels, s.Labels) {
		return tryLater(rereadPause, "the mark of VM %d has just changed", v.VMID)
	}
	v.mark.Origin = v.mark.origin()
	v.mark.Labels = labels
	v.mark.Provider = p.name
	v.mark.Stage = started
	v.mark.Generation = string(v.config["vmgenid"])
	notices := strings.NewReplacer(releasedNotice, markNotice)
	if v.mark.instance() == "" {
		v.mark.Generation = "" // its users may roll it back
		notices = strings.NewReplacer(markNotice, releasedNotice)
	}
	changed := v
	changed.config = maps.Clone(v.config) // listings share the map
	changed.config["description"] = scalar(notices.Replace(string(v.config["description"])))
	if err := p.writeMark(ctx, changed); err != nil {
		return err
	}
	_, err = p.read(ctx, v.resource) // for the listings
	return err
}
