// Package apply plans what "asctl apply" does with a Compose project. It is pure.
//
// The translation judges the files alone. The plan compares its result with the images and with what runs: what a
// change takes away, whom it meets, and whether it fits. The dry run, diff and apply all use the same plan.
package apply

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Plan has the operations of an apply. With a refusal, none may be taken.
type Plan struct {
	Operations []Operation
	// MovingNames are the service names that the reservations take from one group, and give to another.
	MovingNames []string
	// Turns are in the order of depends_on.
	Turns   []*Turn
	Orphans []*Orphan
	Backup  *BackupPlan
	// PrunedSources are the ids of the metric sources that are deleted after the operations.
	PrunedSources []string

	Messages
	// Hints may explain a refusal of the server, in terms of the command's flags.
	Hints []string
}

// Messages are what a plan tells the user.
type Messages struct {
	Notes, Warnings []string
	Refusals        []Refusal
}

// Turn is the change of one service. It comes when the services that it depends on are ready.
type Turn struct {
	*translate.Service
	// Documents describe all that the service is to have. A field that they omit is reset.
	Documents []*manifest.Document
	// Afterwards follows the documents.
	Afterwards []Patch
	// InheritsVolume reports that the server refuses the group until an orphan is deleted.
	InheritsVolume bool
	// Awaits has the ids of the services that have to be ready first, besides those of depends_on.
	Awaits []string
	// JobGroups has the ids of the services whose documents are written first, since its hooks run in them.
	JobGroups []string
	// RerunSpares has the ids of the services whose task would break if its own ran again, on data replaced after the plan.
	RerunSpares []string
	// ForgottenFiles has the flags for the files that its last apply had and this one lacks, or is empty.
	ForgottenFiles string

	// had and ran are its group and its configuration in the cluster. Both are nil until it has had a turn.
	had *pb.Group
	ran *pb.Configuration
	// last is the record of the last apply, and next that of this one.
	last, next record
	// onTrial has the routes of other services that it gets before its deploy has succeeded.
	onTrial []route
}

// IsNew reports whether the service has never had its turn.
func (t *Turn) IsNew() bool { return t.had == nil }

// HasOtherChecks reports whether the group has got other health checks or pools than it had before the apply.
func (t *Turn) HasOtherChecks(g *pb.Group) bool {
	samePools := slices.EqualFunc(t.had.GetBalancers(), g.Balancers, func(a, b *pb.Group_Balancer) bool { return proto.Equal(a, b) })
	return !samePools || !proto.Equal(t.had.GetHealthCheck(), g.HealthCheck)
}

// HasTask reports whether the service is a task, or runs one before its deploys.
func (t *Turn) HasTask() bool { return t.Once || t.Group.GetRollout().GetPreDeploy() != nil }

// Refusal is a reason not to apply, with its remedy.
type Refusal struct {
	Text string
	// IsConflict is false for a wrong value or a limit.
	IsConflict bool
}

type planner struct {
	*Plan
	Request
	*Cluster
	project *translate.Project
	// prepared has, by id, the groups whose routes change before the first turn.
	prepared map[string]*pb.Group
}

// Make returns the plan. It changes none of its arguments.
func Make(project *translate.Project, r Request, c *Cluster) (*Plan, error) {
	p := &planner{Plan: &Plan{Backup: &BackupPlan{}}, Request: r, Cluster: c, project: project}
	p.checkOwnership()
	p.checkRename()
	if len(p.Refusals) > 0 {
		return p.Plan, nil // all else would be a comparison with another project
	}
	for _, s := range project.Services {
		p.Turns = append(p.Turns, p.newTurn(s))
	}
	for _, t := range p.Turns {
		p.separateCopy(t)
		p.recognizeRedis(t)
		p.deferDataDirectory(t)
		p.keepModes(t)
		p.keepProtection(t)
	}
	p.addMentionedPorts()
	p.shareNewRoutes()
	public := p.publicServices()
	for _, t := range p.Turns {
		d := p.decideData(t)
		p.addDefaults(t, d, public)
		p.reserveMemory(t)
		p.checkLosses(t)
		p.checkLocalhost(t)
		p.checkBuild(t)
		p.checkWorker(t)
		p.checkOverride(t)
		p.checkHostnames(t)
		p.checkRedirects(t)
		p.checkForeignVolumes(t)
		p.planConfinement(t)
		if err := p.writeDocuments(t); err != nil {
			return nil, err
		}
		p.noteResets(t)
		p.warnOfFirstName(t)
		p.planHooks(t)
	}
	p.planOrphans()
	p.pruneSources()
	p.reserve()
	p.orderJobGroups()
	p.awaitStores()
	p.orderOperations()
	p.spareTasks()
	p.warnOfStops()
	p.checkSkippedServices()
	p.checkSettings()
	p.checkLimits()
	p.checkSecretCount()
	p.checkCapacity()
	p.noteBuilds()
	p.checkImages()
	p.warnOfUnclaimedVolumes()
	p.checkBackups()
	p.noteOpenPorts()
	return p.Plan, nil
}

func (p *planner) newTurn(s *translate.Service) *Turn {
	t := &Turn{Service: new(*s)}
	t.Group = proto.CloneOf(s.Group)
	t.Configuration = proto.CloneOf(s.Configuration)
	if !p.IsNew(s.ID) {
		t.had = p.Groups[s.ID]
		t.ran = p.Configurations[s.ID]
	}
	t.last = readRecord(p.Groups[s.ID].GetLabels())
	t.next = p.recordOf(t)
	t.ForgottenFiles = p.forgottenFiles(t.last)
	return t
}

func (p *planner) writeDocuments(t *Turn) (err error) {
	p.writeRecord(t)
	wasService := t.Once && t.had.GetDesiredCapacity() > 0
	if wasService {
		t.Group.DesiredCapacity = new(int32(0))
	}
	s := *t.Service
	s.Group = p.groupUntilHandover(t)
	t.Documents, err = s.Documents(p.project.Namespace, p.SecretID)
	for _, d := range t.Documents {
		_, isGroup := d.Spec.(*pb.Group)
		setsSize := t.IsNew() || wasService || t.Overlap == translate.NoContainer
		d.ApplyDesired = isGroup && setsSize
	}
	return err
}

// Turn returns the turn of the service with the id, or nil.
func (p *Plan) Turn(id string) *Turn {
	if n := slices.IndexFunc(p.Turns, func(t *Turn) bool { return t.ID == id }); n >= 0 {
		return p.Turns[n]
	}
	return nil
}

func (p *planner) groupName(id string) string {
	return "namespaces/" + p.project.Namespace + "/groups/" + id
}

func (m *Messages) note(format string, args ...any) {
	m.Notes = append(m.Notes, fmt.Sprintf(format, args...))
}

func (m *Messages) warn(format string, args ...any) {
	m.Warnings = append(m.Warnings, fmt.Sprintf(format, args...))
}

func (m *Messages) refuse(format string, args ...any) {
	m.Refusals = append(m.Refusals, Refusal{Text: fmt.Sprintf(format, args...), IsConflict: true})
}

// without returns the items of the list that are not among the others.
func without[T comparable](list, others []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return slices.Contains(others, item) })
}

// common returns the items of the list that are among the others.
func common[T comparable](list, others []T) []T { return without(list, without(list, others)) }

// Union returns the list, followed by the items of more that it lacks.
func Union[T comparable](list, more []T) []T { return slices.Concat(list, without(more, list)) }
