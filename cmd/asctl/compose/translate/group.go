package translate

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// decideOnce decides whether the service is a task or a server.
func (s *service) decideOnce() {
	isAwaited := s.t.isAwaited(s.Name, Completed)
	policy, key := s.restartPolicy()
	mayEnd := policy == "no" || policy == "none" || strings.HasPrefix(policy, "on-failure")
	s.Once = isAwaited || valueOf(s.x.once)
	switch {
	case !mayEnd && !slices.Contains([]string{"", "always", "unless-stopped", "any"}, policy):
		s.refuse(key, "%s %.40q must be always, unless-stopped, on-failure or no", key[len(key)-1], policy)
	case isAwaited && s.x.once != nil && !*s.x.once:
		s.refuse(at("x-as", "once"), "others wait for it to complete, so it must run once: remove once: false")
	case s.Once || s.x.once != nil:
	case mayEnd:
		s.refuse(key, "with %s: %s it may be a task or a server: add x-as: {once: true} to run it once for each "+
			"version, or x-as: {once: false} to keep it running", key[len(key)-1], policy)
	case policy == "" && s.looksLikeTask():
		s.warn(nil, "AS starts it again whenever it exits; if it is a task, add x-as: {once: true}")
	}
}

func (s *service) restartPolicy() (policy string, key []string) {
	if d := s.compose.Deploy; d != nil && d.RestartPolicy != nil {
		return cmp.Or(d.RestartPolicy.Condition, "any"), at("deploy", "restart_policy", "condition")
	}
	return s.compose.Restart, at("restart")
}

// isAwaited reports whether an active service depends on the named one with one of the conditions.
func (t *translator) isAwaited(name string, conditions ...Condition) bool {
	return slices.ContainsFunc(t.services, func(s *service) bool {
		return slices.Contains(conditions, Condition(s.compose.DependsOn[name].Condition))
	})
}

// looksLikeTask reports whether a service without restart differs from its neighbors, and has no sign of a server.
func (s *service) looksLikeTask() bool {
	c := s.compose
	othersRestart := slices.ContainsFunc(s.t.services, func(other *service) bool { return other.compose.Restart != "" })
	hasCommand := len(c.Command)+len(c.Entrypoint) > 0
	listens := len(c.Ports)+len(c.Expose)+len(s.hostnames()) > 0 || c.HealthCheck != nil
	return othersRestart && hasCommand && !listens && !s.t.isAwaited(s.Name, Started, Healthy)
}

// translateGroup fills in what x-as has left open. shareVolumes decides on exclusive later.
func (s *service) translateGroup() {
	g := cmp.Or(s.x.group, &pb.Group{})
	s.Group = g
	g.Labels = s.labels()
	g.Configuration = &pb.Group_ConfigurationReference{Name: s.ID}
	g.Rollout = cmp.Or(g.Rollout, &pb.Rollout{})
	g.Rollout.OnChange = cmp.Or(g.Rollout.OnChange, pb.Rollout_REFRESH)
	if timeout := s.launchTimeout(); timeout > 0 && g.LaunchTimeout == nil {
		g.LaunchTimeout = durationpb.New(timeout)
	}
	if s.Once {
		s.translateTask()
		return
	}
	replicas := int32(min(s.compose.GetScale(), maxGroupSize+1))
	if replicas > maxGroupSize {
		s.refuse(at("deploy", "replicas"), "it may have at most %d replicas", maxGroupSize)
	}
	if s.compose.Scale != nil || valueOf(s.compose.Deploy).Replicas != nil {
		s.GroupPaths = append(s.GroupPaths, "min_size", "max_size")
	}
	if g.MaxSize == nil {
		g.MaxSize = proto.Int32(max(replicas, g.GetMinSize()))
	}
	if g.ScaleToZero != nil && g.ScaleToZero.IdleTime == nil {
		s.warn(at("x-as", "group", "scaleToZero"), "it has no effect without an idleTime, such as 10m")
	}
	if g.MinSize == nil && s.ScalesToZero() {
		g.MinSize = proto.Int32(0)
	}
	if g.MinSize == nil {
		g.MinSize = proto.Int32(min(replicas, g.GetMaxSize()))
	}
	if len(s.Rules) > 0 && g.GetMinSize() == g.GetMaxSize() {
		s.refuse(at("x-as", "rules"), "its rules cannot change a size of %d to %[1]d: add group: {maxSize: N} to x-as",
			g.GetMaxSize())
	}
	s.translateBalancer()
	s.notePublished()
}

// ScalesToZero reports whether the service sleeps without requests.
func (s *Service) ScalesToZero() bool { return s.Group.GetScaleToZero().GetIdleTime().AsDuration() > 0 }

const maxGroupSize = 1_000_000

// translateTask makes the group one of size 0 whose deploy runs the container's command.
func (s *service) translateTask() {
	g := s.Group
	hasSize := g.GetMinSize() > 0 || g.GetMaxSize() > 1 || s.compose.GetScale() != 1
	if hasSize || len(s.Rules)+len(s.hostnames()) > 0 {
		s.refuse(at("x-as"), "it runs once, so it cannot have host names, replicas, sizes or rules")
	}
	g.MinSize = proto.Int32(0)
	g.MaxSize = proto.Int32(1) // as an exclusive group needs it
	g.Rollout.CheckpointDelay = cmp.Or(g.Rollout.CheckpointDelay, durationpb.New(0))
	g.Rollout.BakeTime = cmp.Or(g.Rollout.BakeTime, durationpb.New(0))
	g.Rollout.PreDeploy = cmp.Or(g.Rollout.PreDeploy, &pb.JobSpec{OwnCommand: true})
	if !g.Rollout.PreDeploy.OwnCommand {
		s.refuse(at("x-as", "group", "rollout", "preDeploy"), "it runs once, as its group's preDeploy: remove this one")
	}
	s.notePublished()
}

// scales reports whether the user asks for several containers of the service.
func (s *service) scales() bool {
	if s.Once {
		return false
	}
	g := cmp.Or(s.x.group, &pb.Group{})
	return s.compose.GetScale() > 1 || max(g.GetMinSize(), g.GetMaxSize()) > 1 || g.WarmPool != nil
}

// decideExclusive makes the group exclusive unless two of its containers may run side by side. own is a volume that no
// other service writes, or nil.
func (s *service) decideExclusive(own *mount) {
	g := s.Group
	writes := slices.ContainsFunc(s.mounts, func(m mount) bool { return !m.readOnly })
	startsFirst := !s.Once && valueOf(valueOf(s.compose.Deploy).UpdateConfig).Order == "start-first"
	switch {
	case slices.Contains(s.GroupPaths, "exclusive"):
	case startsFirst && !writes:
	case g.GetMaxSize() == 0:
	case !s.scales():
		g.Exclusive = own != nil || len(g.Balancers) == 0
	case own != nil && s.compose.GetScale() <= 1:
		s.refuse(at("x-as", "group"), "it is the only writer of the volume at %s, so it cannot scale: move that data "+
			"elsewhere, or add exclusive: false to x-as.group if several containers may write it, all on one host", own.target)
	}
	if startsFirst && g.Exclusive && writes {
		s.warn(at("deploy", "update_config", "order"), "it writes a volume, so it stops first despite start-first")
	}
	s.Overlap = s.overlap()
	overlapsInDeploys := s.Overlap == OverlapWithoutData && !s.scales()
	if overlapsInDeploys && writes {
		s.t.project.Notes = append(s.t.project.Notes, "in a deploy, the old and the new container of service "+s.Name+
			" both write its volumes; if they must not, add x-as: {group: {exclusive: true}}")
	}
}

func (s *service) overlap() Overlap {
	switch {
	case s.Group.Exclusive:
		return NoOverlap
	case slices.Contains(s.GroupPaths, "exclusive"):
		return AnyOverlap
	case s.Group.GetMaxSize() == 0:
		return NoContainer
	}
	return OverlapWithoutData
}
