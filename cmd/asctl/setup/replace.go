package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ReplaceOptions are the command line of "cluster replace-host". Targets are the logins of the other nodes, if given.
type ReplaceOptions struct {
	Options
	// Old is the name or the address of a node or a host. New is a destination of ssh.
	Old, New       string
	ReleaseVolumes bool
}

const (
	fenceHost     action = "declare the host lost and switched off"
	releaseVolume action = "release it"
)

// replacement is one run of "cluster replace-host".
type replacement struct {
	*up
	given ReplaceOptions

	// What the cluster said at the start.
	cluster  *pb.ClusterStatus
	allHosts []*pb.Host

	old predecessor
	new *machine
}

// predecessor is what the cluster still has of the old machine. An earlier run may have removed any of it.
type predecessor struct {
	// id is that of its node, or else of its host.
	id     string
	member *pb.ClusterStatus_Node
	host   *pb.Host
	// saved reports that nodesFile has it. That file changes last, so it shows that a removed member was a node.
	saved bool
}

func (p predecessor) isGone() bool { return p.member == nil && p.host == nil && !p.saved }

// hostID is the name under which groups know the host, also after its record is deleted.
func (p predecessor) hostID() string {
	if p.host == nil {
		return p.id
	}
	return hostID(p.host)
}

// ReplaceHost puts a new machine in the place of a dead node or host.
func ReplaceHost(ctx context.Context, o ReplaceOptions) error {
	u := &up{Options: o.Options, login: loginBySSH, dial: dialTCP, connect: connectByTLS}
	return (&replacement{up: u, given: o}).replace(ctx)
}

func (r *replacement) replace(ctx context.Context) (err error) {
	defer r.disconnect()
	if err := r.findOld(ctx); err != nil {
		return err
	}
	r.new, err = r.login.open(ctx, r.given.New)
	if err != nil {
		return err
	}
	defer r.new.shell.close()
	r.Print("%s: %s", r.new.label, checkHost)
	if err := r.new.inspect(ctx, r.Terminal, memberAddress(member(r.cluster, r.cluster.Leader))); err != nil {
		return failedAt(r.new.label, checkHost, err)
	}
	if err := r.checkOldIsDead(ctx); err != nil {
		return err
	}
	switch {
	case r.old.isGone():
		return r.finishEarlierRun(ctx)
	case r.oldWasNode():
		return r.replaceNode(ctx)
	}
	return r.replaceAddedHost(ctx)
}

func (r *replacement) findOld(ctx context.Context) (err error) {
	if err := r.openDirectory(); err != nil {
		return err
	}
	r.cluster, err = r.askNodes(ctx)
	if err != nil {
		return fmt.Errorf("cluster %s does not respond: %w\n"+
			"If its authority was replaced, get the current copy of its directory. "+
			"If all of its nodes are lost, see \"All nodes lose their data\" in docs/operate/host-failures.md", r.Name, err)
	}
	if r.cluster.Leader == "" {
		return fmt.Errorf("cluster %s has no leader: start a majority of its nodes, and run this again. "+
			"If they are lost, see \"Most hosts die\" in docs/operate/host-failures.md", r.Name)
	}
	r.allHosts, err = listHosts(ctx, pb.NewHostServiceClient(r.conn), "")
	if err != nil {
		return err
	}
	r.old, err = findPredecessor(r.given.Old, r.cluster, r.allHosts, r.savedNames)
	return err
}

// findPredecessor returns the node and the host that a word names. They belong together if they have one address.
func findPredecessor(
	word string, status *pb.ClusterStatus, hosts []*pb.Host, saved map[string]string,
) (predecessor, error) {
	word = strings.TrimPrefix(word[strings.LastIndex(word, "@")+1:], "hosts/")
	p := predecessor{id: path.Base(word)}
	for id, name := range saved {
		if name == word {
			p.id = id
			word = id
			break
		}
	}
	for _, h := range hosts {
		if !slices.Contains([]string{hostID(h), shortHost(h), h.Address}, word) {
			continue
		}
		if p.host != nil {
			return p, fmt.Errorf("%s names several hosts: write %s or %s", word, shortHost(p.host), shortHost(h))
		}
		p.host = h
	}
	p.member = first(status.Nodes, func(m *pb.ClusterStatus_Node) bool {
		return m.Id == word || memberAddress(m) == cmp.Or(p.host.GetAddress(), word)
	})
	if p.member != nil && p.host == nil {
		p.host = first(hosts, func(h *pb.Host) bool { return h.Address == memberAddress(p.member) })
	}
	p.id = cmp.Or(p.member.GetId(), p.hostID())
	p.saved = saved[p.id] != ""
	switch {
	case p.host == nil:
	case p.host.Bought != nil:
		return p, fmt.Errorf("host %s is rented, so its host group replaces it: see asctl host describe %[1]s",
			shortHost(p.host))
	case p.host.Ssh == nil:
		return p, fmt.Errorf("host %s comes from its provider's settings: replace it there, "+
			"and see asctl host lost --help", shortHost(p.host))
	}
	return p, nil
}

// oldWasNode reports whether the new machine is to be a node. The directory alone may be outdated, so the cluster must
// also lack a node, or have got the new one.
func (r *replacement) oldWasNode() bool {
	lacksNode := len(r.cluster.Nodes)%2 == 0
	awaitsNew := lacksNode || r.newMember() != nil
	wasRemoved := r.old.saved && awaitsNew
	return r.old.member != nil || wasRemoved
}

// newMember returns the member that has the new machine's address, or nil.
func (r *replacement) newMember() *pb.ClusterStatus_Node {
	return first(r.cluster.Nodes, func(m *pb.ClusterStatus_Node) bool { return r.new.hasAddress(memberAddress(m)) })
}

// removesMember reports whether the old node must go. At the same address, the new machine becomes that node instead.
func (r *replacement) removesMember() bool {
	return r.old.member != nil && r.old.member != r.newMember()
}

// fencesHost reports whether the host's record is still that of the old machine.
func (r *replacement) fencesHost() bool {
	isTakenOver := r.new.isHost(r.old.host) && r.new.facts.has("authorized")
	return r.old.host != nil && !isTakenOver
}

func (r *replacement) checkOldIsDead(ctx context.Context) error {
	var sign string
	switch {
	case r.removesMember() && isHealthy(r.old.member):
		sign = "its node is healthy"
	case !r.fencesHost():
		return nil
	case r.old.host.State == pb.Host_READY:
		sign = "its Docker engine is READY"
	case r.new.hasAddress(r.old.host.Address):
		return nil
	default:
		// Containers outlive both asserver and the engine. The key tells the old machine from a later user of its address.
		address, port, _ := net.SplitHostPort(r.old.host.Ssh.Address)
		scan := script{name: "scan-keys", variables: map[string]string{"address": address, "port": port}}
		found, err := r.new.shell.run(ctx, scan)
		if !slices.Contains(strings.Split(found["keys"], "\n"), r.old.host.Ssh.HostKey) {
			return failedAt(r.new.label, checkNetwork, err)
		}
		sign = "its SSH server runs, and so may its containers"
	}
	add := "asctl host add " + r.given.New
	if r.old.member != nil {
		add = "asctl cluster up, with " + r.given.New + " in its place"
	}
	return fmt.Errorf("%s still responds (%s), and this command is for a dead host\n"+
		"If it is broken, switch it off, wait until \"asctl host list\" shows it as UNREACHABLE, and run this again.\n"+
		"If it works, add the new machine first (%s), and then run \"asctl cluster down\" on the old one",
		r.old.id, sign, add)
}

// finishEarlierRun handles an old machine of which only volumes may be left.
func (r *replacement) finishEarlierRun(ctx context.Context) error {
	if first(r.allHosts, r.new.isHost) == nil {
		var names []string
		for _, h := range r.allHosts {
			names = append(names, shortHost(h))
		}
		return fmt.Errorf("cluster %s has no node or host %q; its hosts are %s", r.Name, r.given.Old,
			strings.Join(names, ", "))
	}
	r.Print("%s is not in the cluster, and %s is one of its hosts already", r.old.id, r.new.label)
	if err := r.confirmReplacement(ctx, ""); err != nil {
		return err
	}
	return r.finishVolumes(ctx)
}

// replaceAddedHost replaces a host that is no node.
func (r *replacement) replaceAddedHost(ctx context.Context) error {
	if r.old.host == nil {
		return r.finishEarlierRun(ctx)
	}
	request := &pb.CreateHostRequest{
		Parent: path.Dir(r.old.host.Name), HostId: r.new.ownID(), Host: &pb.Host{}, AllowPublicAddress: r.AllowPublicAddress,
	}
	own := first(r.allHosts, r.new.isHost)
	switch {
	case r.new.hasAddress(r.old.host.Address):
		request.HostId = hostID(r.old.host)
		request.Host.Address = r.old.host.Address
		r.inherit(request)
	case own != nil:
		request.Parent = path.Dir(own.Name)
		request.HostId = hostID(own)
		request.Host.Address = own.Address
	default:
		r.inherit(request)
	}
	checks := Terminal{Print: func(string, ...any) {}, DryRun: true}
	if _, err := r.new.add(ctx, checks, r.conn, request); err != nil {
		return err
	}
	if err := r.confirmReplacement(ctx, ""); err != nil {
		return err
	}
	if err := r.fence(ctx); err != nil {
		return errors.Join(err, errRunAgain)
	}
	if _, err := r.new.add(ctx, r.Terminal, r.conn, request); err != nil {
		return errors.Join(err, errRunAgain)
	}
	if err := r.removeOldHost(ctx, request); err != nil {
		return errors.Join(err, errRunAgain)
	}
	if !r.DryRun {
		r.new.warnAboutEngine(r.Terminal)
	}
	return r.finishVolumes(ctx)
}

// inherit gives the new host the settings of the old one, so that the same groups can run there.
func (r *replacement) inherit(request *pb.CreateHostRequest) {
	if !r.fencesHost() {
		return
	}
	request.Replace = r.keepsRecord(request)
	request.Host.Zone = r.old.host.Zone
	request.Host.Labels = r.old.host.Labels
	request.Host.Reserved = r.old.host.Reserved
	request.Host.Overcommit = r.old.host.Overcommit
}

// keepsRecord reports whether the new host has the name of the old one.
func (r *replacement) keepsRecord(request *pb.CreateHostRequest) bool {
	return request.Parent+"/"+request.HostId == r.old.host.GetName()
}

// confirmReplacement lists the lost volumes, and asks one question about all that cannot be undone.
func (r *replacement) confirmReplacement(ctx context.Context, further string) error {
	lost, err := r.lostVolumes(ctx)
	if err != nil {
		return err
	}
	for _, v := range lost {
		r.Print("%s: %s was on this host", r.old.id, v)
	}
	restorable, err := r.restorable(ctx, lost)
	if err != nil {
		return err
	}
	var questions []string
	if r.fencesHost() || r.removesMember() {
		questions = append(questions, fmt.Sprintf("Is the old machine of %s switched off, and is %s to replace it?",
			r.old.id, r.new.label))
	}
	if r.given.ReleaseVolumes && len(releasable(lost, restorable)) > 0 {
		questions = append(questions, "Are the groups of these volumes to start without their data?")
	}
	if further != "" {
		questions = append(questions, further)
	}
	if questions == nil {
		return nil
	}
	return r.Confirm(ctx, strings.Join(questions, " "))
}

func (r *replacement) fence(ctx context.Context) error {
	if !r.fencesHost() {
		return nil
	}
	return r.take(r.old.id, fenceHost, func() error {
		_, err := pb.NewHostServiceClient(r.conn).LoseHost(ctx, &pb.LoseHostRequest{Name: r.old.host.Name, Fenced: true})
		return err
	})
}

// removeOldHost comes after the new host is added, so that a later run still finds the settings to inherit.
func (r *replacement) removeOldHost(ctx context.Context, added *pb.CreateHostRequest) error {
	if r.old.host == nil || r.keepsRecord(added) {
		return nil
	}
	return r.take(r.old.id, removeHost, func() error {
		if err := r.startHostRemoval(ctx, r.old.host); err != nil {
			return err
		}
		return r.awaitHostRemoval(ctx, r.old.id, r.old.host)
	})
}

// lostVolumes returns the volumes that keep a group on the old host's name, and that no host of that name has.
func (r *replacement) lostVolumes(ctx context.Context) ([]heldVolume, error) {
	groups, err := r.listGroups(ctx, pb.Consistency_LINEARIZABLE)
	held := volumesHeldOn(r.old.hostID(), groups)
	if len(held) == 0 {
		return nil, err
	}
	present, err := allPages(func(token string) (*pb.ListVolumesResponse, error) {
		return pb.NewVolumeServiceClient(r.conn).ListVolumes(ctx,
			&pb.ListVolumesRequest{Parent: allNamespaces, PageSize: largestPage, PageToken: token})
	}, (*pb.ListVolumesResponse).GetVolumes)
	isPresent := func(v heldVolume) bool {
		return slices.ContainsFunc(present, func(p *pb.Volume) bool {
			// A silent host lists what its engine had. After the new machine has taken over, that is the new machine's.
			isLost := p.Unreachable && r.fencesHost()
			return p.Id == v.name && p.Host == r.old.hostID() && !isLost
		})
	}
	return slices.DeleteFunc(held, isPresent), err
}

// finishVolumes says how to restore the lost volumes. It releases those without a backup, or says how to.
func (r *replacement) finishVolumes(ctx context.Context) error {
	lost, err := r.lostVolumes(ctx)
	if err != nil {
		return errors.Join(err, errRunAgain)
	}
	restorable, err := r.restorable(ctx, lost)
	if err != nil {
		return errors.Join(err, errRunAgain)
	}
	r.adviseRestore(restorable)
	released := map[string]bool{} // one request releases all volumes of a group
	for _, v := range releasable(lost, restorable) {
		if !r.given.ReleaseVolumes {
			r.Print("warning: group %s stays down, because its volume %s was on %s. To start it without that data, "+
				"run this again with --release-volumes", shortGroup(v.group), v.name, r.old.id)
			continue
		}
		err := r.take(v.String(), releaseVolume, func() error {
			if released[v.group] {
				return nil
			}
			released[v.group] = true
			_, err := pb.NewGroupServiceClient(r.conn).ReleaseVolume(ctx, &pb.ReleaseVolumeRequest{Name: v.group})
			return err
		})
		if err != nil {
			return errors.Join(err, errRunAgain)
		}
		r.Print("warning: group %s starts without the data of volume %s: load your backup", shortGroup(v.group), v.name)
	}
	return nil
}
