package proxmox

import "maps"

// leaveClone ends a call of Create. A clone that runs on keeps its slot and its site, since no listing shows it.
func (p *platform) leaveClone(instance string, runsOn bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if runsOn && !p.slowClones[instance] {
		p.slowClones[instance] = true
		return
	}
	delete(p.planned, instance)
	p.clones.release()
}

// endSlowClone frees what the instance's clone has kept, if anything.
func (p *platform) endSlowClone(instance string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slowClones[instance] {
		delete(p.slowClones, instance)
		delete(p.planned, instance)
		p.clones.release()
	}
}

// endSlowClones frees those for which no call may ask again, as after the term of another leader.
func (p *platform) endSlowClones() {
	p.mu.Lock()
	slow := maps.Clone(p.slowClones)
	p.mu.Unlock()
	known := p.allKnown()
	for instance := range slow {
		if _, isKnown := known[p.settings.vmidOf(instance)]; isKnown || !p.isLive(instance) {
			p.endSlowClone(instance)
		}
	}
}
