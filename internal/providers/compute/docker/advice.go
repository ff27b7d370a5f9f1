package docker

import (
	"fmt"
	"regexp"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// recordName matches the volumes in whose labels the provider keeps its records.
var recordName = regexp.MustCompile(
	`^as-(store|join|image-[0-9a-f]{64}(-unused)?|(pull-|start-)?([a-z]-)?[0-9a-f]{16,}-(\d+|output))$`)

// SpecWarnings implements providers.Advisor.
func (p *Provider) SpecWarnings(spec providers.MachineSpec) (warnings []string) {
	for _, m := range namedMounts(spec) {
		if recordName.MatchString(m.Source) {
			warnings = append(warnings, fmt.Sprintf("volume %s has the name of a record of the provider: "+
				"what you write there is lost when the container stops; choose another name", m.Source))
		}
	}
	return warnings
}

// Remarks implements providers.Advisor.
func (p *Provider) Remarks() (remarks []providers.Remark) {
	for _, e := range p.allEngines() {
		remarks = append(remarks, e.remarks()...)
	}
	return remarks
}

func (e *engine) remarks() (remarks []providers.Remark) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.last.owned {
		if c.State != container.StateRunning {
			continue
		}
		remark := providers.Remark{
			Instance: c.owner.instance, CheckNeverRuns: e.inspected[c.ID].machine.Check == providers.CheckNeverRuns,
		}
		for _, r := range mountsOf(writer{}, c.Labels, c.Mounts) {
			if isUnnamed(r.volume) {
				remark.Unnamed = append(remark.Unnamed, providers.KeptVolume{Name: r.volume, Path: r.path, Below: r.below})
			}
		}
		if remark.CheckNeverRuns || len(remark.Unnamed) > 0 {
			remarks = append(remarks, remark)
		}
	}
	return remarks
}
