package proxmox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// rereadPause is for how long a listing trusts what was read of a machine that is about to change.
const rereadPause = 5 * time.Second

// maxReportPause is how long a node's statistics may stay the same before they count as stuck.
const maxReportPause = 12 * time.Second

// List costs one request while all machines run. Those of a node that does not respond are Unreachable.
func (p *platform) List(ctx context.Context, cluster string) ([]cloud.Server, error) {
	s, err := p.overview(ctx)
	if err != nil {
		p.noteFailedListing()
		return nil, err
	}
	readErrs := p.readNew(ctx, s)
	p.endSlowClones()
	servers := map[int]cloud.Server{}
	doubtful := map[string][]vm{} // by node
	for vmid, v := range p.allKnown() {
		r, isVisible := s.vms[vmid]
		isOurs := p.originOf(v) != "" && v.mark.Labels[cloud.ClusterLabel] == cluster && v.mark.Provider == p.name
		if !isVisible || !isOurs {
			continue
		}
		servers[vmid] = v.mark.server(cloud.Unreachable)
		needsPresentPower := v.isEnding || p.isPending(v.mark.instance()) // it must not enter service after its end
		switch {
		case !s.isOnline(r.Node):
		case p.stillRuns(s, v) && !needsPresentPower:
			seen := p.lastSighting(vmid).time
			v.server.Age = s.time.Sub(seen)
			v.server.Uptime = v.uptime(r, seen)
			servers[vmid] = v.server
		default:
			doubtful[r.Node] = append(doubtful[r.Node], v)
		}
	}
	nodes := slices.Collect(maps.Keys(doubtful))
	timeout := nodeTimeout + p.ExtraTime()/2 // the other half is for the rest of the listing
	checked, errs := askNodesWithin(ctx, timeout, nodes, func(ctx context.Context, node string) (map[int]cloud.Server, error) {
		return p.check(ctx, s, node, doubtful[node])
	})
	for _, some := range checked {
		maps.Copy(servers, some)
	}
	maps.Copy(errs, readErrs)
	p.addUnread(s, cluster, servers)
	p.noteSilence(s, servers, errs)
	p.recordMissedStarts(ctx, s, servers)
	p.sweepIfDue(ctx, cluster)
	p.addHidden(s, cluster, servers)
	p.noteCutOff(servers)
	return slices.Collect(maps.Values(servers)), ctx.Err()
}

// stillRuns reports whether current statistics show that a machine goes on running.
func (p *platform) stillRuns(s *overview, v vm) bool {
	isCurrent := s.time.Sub(p.lastSighting(v.VMID).time) <= statisticsAge+maxReportPause
	return v.server.State == cloud.Running && s.vms[v.VMID].runs() && isCurrent
}

// maxOtherReads is how many machines that are unlikely to have a mark a call reads. A copy may be among them.
const maxOtherReads = 20

// readNew reads each machine once, and again after a lock or a start. A later call tries again for those that cannot be
// read. It returns the errors by node.
func (p *platform) readNew(ctx context.Context, s *overview) map[string]error {
	first, last := p.settings.vmidRange()
	known := p.allKnown()
	isRecorded := map[int]bool{} // also after a change of vmids, and under another name
	for id := range p.liveMachines() {
		vmid, _ := splitID(id)
		isRecorded[vmid] = true
	}
	unread := map[string][]resource{} // by node
	var others []resource
	for vmid, r := range s.vms {
		v, isKnown := known[vmid]
		isInRange := vmid >= first && vmid <= last
		mayHaveMark := isKnown || isInRange || isRecorded[vmid] || strings.Contains(r.Name, cloud.Name("i-"))
		hasRestarted := r.runs() && r.startTime().Sub(v.readTime) > statisticsAge // it may be another machine with that VMID
		isCurrent := isKnown && v.changingLock() == r.changingLock() && !hasRestarted
		switch {
		case isCurrent, !s.shows(vmid), !s.isOnline(r.Node):
		case mayHaveMark:
			unread[r.Node] = append(unread[r.Node], r)
		case r.Template != "1" && len(others) < maxOtherReads:
			others = append(others, r)
		}
	}
	for _, r := range others {
		unread[r.Node] = append(unread[r.Node], r)
	}
	_, errs := askNodes(ctx, slices.Collect(maps.Keys(unread)), func(ctx context.Context, node string) (v vm, err error) {
		for n, r := range unread[node] {
			v, err = p.read(ctx, r)
			if n > 0 && ctx.Err() != nil { // the node responds, and has more machines than one call can read
				return v, nil //nolint:nilerr // the next call reads the rest
			}
			if hasClass(err, providers.Throttled) || ctx.Err() != nil {
				break
			}
		}
		return v, err
	})
	return errs
}

// check asks a node about its machines, since an overview may show a running one as stopped. It omits those about
// which it learns nothing.
func (p *platform) check(ctx context.Context, s *overview, node string, vms []vm) (map[int]cloud.Server, error) {
	present, err := p.presentStatus(ctx, s, node, vms)
	if err != nil {
		return nil, err
	}
	servers := map[int]cloud.Server{}
	for _, v := range vms {
		now, isThere := present[v.VMID]
		guest := resource{Status: cmp.Or(now.QMPStatus, s.vms[v.VMID].Status), Lock: s.vms[v.VMID].Lock}
		mayBeHalted := now.Lock == backupLock || guest.isHalted()
		hasBooted := v.mark.Stage != cloned && !mayBeHalted
		isRecent := time.Since(v.readTime) < rereadPause
		isUnconfirmed := now.QMPStatus == "" && p.mayBeFrozen(s, v, now)
		switch {
		case !isThere:
		case v.mark.Stage == cloned && isRecent && !now.runs():
			servers[v.VMID] = v.mark.server(cloud.Unconfigured)
		case now.runs() && guest.isFrozen() && !guest.hasCrashed():
			v.frozenTime = s.time
			p.remember(v)
			servers[v.VMID] = v.mark.server(cloud.Unreachable)
		case hasBooted && isUnconfirmed:
			servers[v.VMID] = p.lastSeenServer(s, v, now)
		case hasBooted && now.runs():
			v.server = v.mark.server(cloud.Running)
			p.remember(v)
			v.server.Uptime = v.uptime(now, s.time)
			if now.Uptime < statisticsAge.Seconds() { // nothing has shown yet that its guest has outlasted the boot
				v.server.Age = statisticsAge
			}
			servers[v.VMID] = v.server
		case v.server.State == cloud.Stopped && now.hasEnded(), v.server.State == cloud.Off && isRecent:
			servers[v.VMID] = v.server
		default:
			if server, err := p.getIn(ctx, s, v.VMID, v.mark.origin()); err == nil {
				server.Uptime = v.uptime(now, s.time)
				servers[v.VMID] = server
			}
		}
	}
	return servers, nil
}

func (p *platform) getIn(ctx context.Context, s *overview, vmid int, instance string) (cloud.Server, error) {
	v, err := p.locateIn(ctx, s, vmid, instance)
	if err != nil {
		return cloud.Server{}, err
	}
	return p.observe(ctx, s, v)
}

// addUnread adds the machines of instances whose marks this node has never read, as when their node was offline before
// this one became the leader. Otherwise the scheduler would keep asking for each.
func (p *platform) addUnread(s *overview, cluster string, servers map[int]cloud.Server) {
	known := p.allKnown()
	for id, instance := range p.liveMachines() {
		vmid, _ := splitID(id)
		_, isKnown := known[vmid]
		if !isKnown && s.shows(vmid) {
			servers[vmid] = unreadServer(cluster, id, instance)
		}
	}
}

// addHidden adds the machines of instances that the last sweep has found to exist where the token does not see them.
func (p *platform) addHidden(s *overview, cluster string, servers map[int]cloud.Server) {
	for id, instance := range p.liveMachines() {
		vmid, _ := splitID(id)
		if !s.shows(vmid) && p.isReported(vmid) {
			servers[vmid] = unreadServer(cluster, id, instance)
		}
	}
}

// unreadServer returns a server of which only the state knows.
func unreadServer(cluster, id, instance string) cloud.Server {
	labels := map[string]string{cloud.ClusterLabel: cluster, cloud.InstanceLabel: instance}
	return cloud.Server{ID: id, Labels: labels, State: cloud.Unreachable}
}

// noteSilence records the nodes that have machines of the cluster and do not respond, frozen guests, and lost marks.
func (p *platform) noteSilence(s *overview, servers map[int]cloud.Server, errs map[string]error) {
	counts := map[string]int{}
	causes := map[string]string{}
	var frozen []string
	for _, vmid := range slices.Sorted(maps.Keys(servers)) {
		r := s.vms[vmid]
		outlivesGuest := r.Status == "shutdown" && r.Lock == "" && servers[vmid].State == cloud.Starting
		isOutdated := servers[vmid].State == cloud.Stopped || servers[vmid].State == cloud.Running
		isFrozen := r.isFrozen() && !isOutdated
		hasRefused := errs[r.Node] != nil && !errors.Is(errs[r.Node], providers.ErrBudgetSpent)
		switch {
		case s.isSilent(r.Node, errs):
			counts[r.Node]++
		case isFrozen, outlivesGuest:
			frozen = append(frozen, fmt.Sprintf(phrase.GuestIsFrozen+" (%s)", strconv.Itoa(vmid), r.Status))
		case hasRefused && servers[vmid].State == cloud.Unreachable:
			counts[r.Node]++
			causes[r.Node] = ": " + errs[r.Node].Error()
		}
	}
	unmarked := p.lostMarks()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.silent = slices.Concat(frozen, unmarked)
	for _, node := range slices.Sorted(maps.Keys(counts)) {
		problem := fmt.Sprintf(phrase.NodeIsSilent+", and has %d of the cluster's machines", node, counts[node])
		p.silent = append(p.silent, problem+causes[node])
	}
}

// noteCutOff records the machines that have not ended, and whose guests are not seen to run.
func (p *platform) noteCutOff(servers map[int]cloud.Server) {
	cutOff := map[int]bool{}
	for vmid, s := range servers {
		cutOff[vmid] = s.State == cloud.Unreachable || s.State == cloud.Starting
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutOff = cutOff
	p.isBlind = false
}

// maxOverviewAge is for how long the last overview stands in for those that fail.
const maxOverviewAge = time.Minute

func (p *platform) noteFailedListing() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isBlind = time.Since(p.latest.time) > maxOverviewAge
}

// lostMarks returns a problem for each machine of a live instance that had no mark when it was last read.
func (p *platform) lostMarks() (problems []string) {
	known := p.allKnown()
	for _, id := range slices.Sorted(maps.Keys(p.liveMachines())) {
		vmid, instance := splitID(id)
		if v := known[vmid]; v.changingLock() == "" && v.hasLostMark(instance) {
			problems = append(problems, fmt.Sprintf(phrase.MarkIsLost, strconv.Itoa(vmid)))
		}
	}
	return problems
}

// isSilent reports whether the node is offline, or a request has not reached it or has got no response.
func (s *overview) isSilent(node string, errs map[string]error) bool {
	hangs := errors.Is(errs[node], context.DeadlineExceeded)
	return !s.isOnline(node) || hangs || says(errs[node], nodeIsSilent(node).Error())
}
