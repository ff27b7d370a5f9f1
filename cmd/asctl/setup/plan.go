package setup

import "slices"

// action is what a step or a check does, in the words that people see.
type action string

const (
	checkHost      action = "check the host"
	checkNetwork   action = "check the network"
	checkVirtualIP action = "check the virtual address"

	createAuthority action = "create the authority and master-key"
	issueAdmin      action = "issue the administrator's certificate"
	upload          action = "upload asserver"
	validate        action = "validate the configuration"
	saveACME        action = "save the settings of ACME"
	saveDoor        action = "save the settings of the front door"
	installDocker   action = "install Docker"
	startDocker     action = "start Docker"
	issueNode       action = "issue the node's certificate"
	writeConfig     action = "write the configuration"
	startNode       action = "start the node"
	awaitLeader     action = "wait for a leader"
	saveContext     action = "save the context"
	endBootstrap    action = "turn off bootstrapping"
	restartNode     action = "update and restart the node"
	awaitMigration  action = "wait until the state is migrated"
	addNode         action = "add the node"
	awaitNode       action = "wait until the node is ready"
	addHost         action = "add the host"

	addPrivateAddress  action = "add a private address"
	downloadKeepalived action = "download keepalived"
	installKeepalived  action = "install keepalived"
	stopKeepalived     action = "stop keepalived"
	reloadKeepalived   action = "update keepalived"
	startKeepalived    action = "start keepalived"
	awaitHolder        action = "wait until one node has the virtual address"
)

// needs is how a node differs from what it is to be.
type needs struct {
	binary, certificate, files bool
	// A node that does not serve needs a start. One that does needs a restart, while the others serve.
	start, restart bool
	// membership: the cluster does not know it. rebuild: it does, but the host was installed anew.
	membership, rebuild bool
	// recovery: it runs and is not ready.
	recovery bool
	host     bool
	engine   []action

	nftables       bool
	privateAddress bool
	keepalived     keepalivedNeeds
}

func (n needs) installs() bool { return n.binary || n.certificate || n.files || n.start || n.restart }

// situation is all that a plan depends on.
type situation struct {
	nodes []*node
	// leader is the id of the leader, if there is one. exists reports that there has ever been one.
	leader string
	exists bool
	// migrates reports that the nodes get a higher state level than the cluster has.
	migrates bool
	// What the cluster's directory and the contexts need.
	needsAuthority, needsAdmin, needsACME, needsDoor, needsContext bool
	needsPassword, needsBackups, needsPorts                        bool
	rotation                                                       rotationNeeds
}

// step is an action on a node, or on the whole cluster if node is nil.
type step struct {
	action action
	node   *node
}

// plan is a sequence of stages. The steps of a stage run concurrently.
type plan [][]step

func (p *plan) once(what action, needed bool) {
	if needed {
		*p = append(*p, []step{{action: what}})
	}
}

func (p *plan) together(what action, nodes []*node, needed func(needs) bool) {
	var stage []step
	for _, n := range nodes {
		if needed(n.needs) {
			stage = append(stage, step{what, n})
		}
	}
	if stage != nil {
		*p = append(*p, stage)
	}
}

func (p *plan) inTurn(what action, nodes []*node, needed func(needs) bool) {
	for _, n := range nodes {
		p.together(what, []*node{n}, needed)
	}
}

// plan returns the steps that meet all needs. The preparation changes nothing that a host uses, so all hosts have accepted
// their binary and files before the first one changes.
func (s situation) plan() (preparation, changes plan) {
	preparation.once(createAuthority, s.needsAuthority)
	preparation.once(addAuthority, s.rotation.add)
	preparation.together(awaitTrust, s.nodes, func(needs) bool { return s.rotation.retire })
	preparation.once(issueAdmin, s.needsAdmin)
	preparation.once(createPassword, s.needsPassword)
	preparation.together(issueNode, s.nodes, func(n needs) bool { return n.certificate })
	preparation.together(upload, s.nodes, func(n needs) bool { return n.binary })
	preparation.together(validate, s.nodes, needs.installs)
	preparation.together(downloadDocker, s.nodes, func(n needs) bool { return slices.Contains(n.engine, downloadDocker) })
	preparation.together(downloadKeepalived, s.nodes, func(n needs) bool { return n.keepalived.install })

	changes.once(saveACME, s.needsACME)
	changes.once(saveDoor, s.needsDoor)
	changes.once(savePorts, s.needsPorts)
	changes.once(saveBackups, s.needsBackups)
	for _, what := range []action{installDocker, startDocker, enableLiveRestore} {
		changes.together(what, s.nodes, func(n needs) bool { return slices.Contains(n.engine, what) })
	}
	changes.together(installNftables, s.nodes, func(n needs) bool { return n.nftables })
	changes.together(installKeepalived, s.nodes, func(n needs) bool { return n.keepalived.install })
	changes.together(addPrivateAddress, s.nodes, func(n needs) bool { return n.privateAddress })
	if s.rotation.retire {
		changes.planRetirement(s.nodes)
	}
	changes.together(writeConfig, s.nodes, func(n needs) bool { return n.installs() && !n.restart })
	changes.together(startNode, s.nodes, func(n needs) bool { return n.start })
	changes.once(awaitLeader, s.leader == "")
	changes.once(saveContext, s.needsContext)
	changes.together(endBootstrap, s.nodes, func(needs) bool { return !s.exists && len(s.nodes) > 1 })
	changes.together(awaitNode, s.nodes, func(n needs) bool {
		comesUp := n.start || n.recovery
		return comesUp && !n.restart && !n.membership
	})
	changes.inTurn(restartNode, s.restartOrder(), func(n needs) bool { return n.restart })
	changes.once(awaitMigration, s.migrates) // so that an upgraded node gets the changes below
	// By now, the file of a single node says to join.
	changes.inTurn(addNode, s.nodes, func(n needs) bool { return n.membership })
	changes.together(awaitNode, s.nodes, func(n needs) bool { return n.membership })
	changes.together(addHost, s.nodes, func(n needs) bool { return n.host })
	changes.planVirtualIP(s.nodes)
	changes.together(awaitTrust, s.nodes, func(needs) bool { return s.rotation.trust })
	changes.once(deleteOldKey, s.rotation.finish)
	return preparation, changes
}

// restartOrder puts nodes that are not ready first, since the others wait for them, and the leader last. Only the
// holder of the virtual address comes after it, so that the address moves once.
func (s situation) restartOrder() []*node {
	rank := func(n *node) int {
		switch {
		case n.needs.recovery:
			return 0
		case n.holdsVirtualIP():
			return 3
		case n.id == s.leader:
			return 2
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(s.nodes), func(a, b *node) int { return rank(a) - rank(b) })
}
