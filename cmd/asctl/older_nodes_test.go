package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	newLevel = client.StateLevel
	oldLevel = newLevel - 1
)

func TestAsctlKnowsTheStateLevelOfItsRelease(t *testing.T) {
	if client.StateLevel != fsm.StateLevel {
		t.Errorf("client.StateLevel is %d, and fsm.StateLevel %d", client.StateLevel, fsm.StateLevel)
	}
}

// phase returns a moment of an upgrade: the level of the state, the leader, and the levels of the voters n1, n2 and so on.
func phase(state int32, leader string, levels ...int32) *pb.ClusterStatus {
	s := &pb.ClusterStatus{ClusterId: "id", StateLevel: state, Leader: leader, MayLose: 1}
	for n, level := range levels {
		node := &pb.ClusterStatus_Node{
			Id: fmt.Sprint("n", n+1), Voter: true, StateLevel: level, Version: fmt.Sprintf("0.%d.0", level+1),
			Health: pb.ClusterStatus_Node_HEALTHY,
		}
		if level < state {
			node.Health = pb.ClusterStatus_Node_UNHEALTHY
		}
		s.Nodes = append(s.Nodes, node)
	}
	return s
}

func TestCommandsInEachPhaseOfAnUpgrade(t *testing.T) {
	type phases = []*pb.ClusterStatus
	var (
		first     = phases{phase(0, "n1", 0)}
		before    = phases{phase(oldLevel, "n1", oldLevel, oldLevel, oldLevel)}
		mixed     = phases{phase(oldLevel, "n1", oldLevel, newLevel, newLevel)}
		electing  = phases{phase(oldLevel, "", oldLevel, newLevel, newLevel)}
		migrating = phases{phase(oldLevel, "n2", newLevel, newLevel, newLevel)}
		after     = phases{phase(newLevel, "n2", newLevel, newLevel, newLevel)}
		behind    = phases{phase(newLevel, "n2", oldLevel, newLevel, newLevel)}
		ending    = slices.Concat(electing, migrating, migrating, after)
	)
	const (
		change   = "group update web --max 9"
		finalize = "cluster finalize-upgrade"
		check    = "cluster upgrade-check"
		files    = "{kind: Group, metadata: {name: a}, spec: {maxSize: 1}}\n---\n{kind: Group, metadata: {name: b}, spec: {maxSize: 1}}"
	)
	older := fmt.Sprintf("n1 (version 0.%d.0)", oldLevel+1)
	for _, c := range []struct {
		phases  phases
		command string
		code    int
		printed string
		// changes and questions count the changes that arrive, and the calls for the status. -1: any number.
		changes, questions int
	}{
		{first, change, 4, "n1 (version 0.1.0)", 0, 1},
		{before, change, 4, "asctl cluster up", 0, 1},
		{mixed, change, 4, older + "\n", 0, 1},
		{mixed, "apply -f -", 4, older, 0, 1},
		{mixed, "instance exec web --interactive=false -- id", 125, older, 0, 1},
		{mixed, change + " --dry-run", 0, "", 0, 0},
		{mixed, "diff -f -", 1, "maxSize", 0, 0},
		{mixed, "group list", 0, "web", 0, 0},
		{mixed, "cluster promote n3", 0, "", 1, 0},
		{mixed, "instance set-health web/i-1 healthy", 0, "", 1, 0},
		{slices.Concat(electing, mixed), change, 4, older, 0, 2},
		{electing, change, 6, "the cluster has no leader", 0, -1},
		{migrating, change, 6, "has yet to migrate", 0, -1},
		{ending, change, 0, "", 1, 4},
		{behind, change, 0, "", 1, 1},
		{after, "apply -f -", 0, "", 2, 1},

		{before, finalize, 0, "older than this asctl", 1, 1},
		{mixed, finalize, 4, older, 0, 1},
		{migrating, finalize + " --timeout 1m", 124, "has yet to migrate", 0, -1},
		{ending, finalize, 0, fmt.Sprint("state level ", newLevel), 1, 4},
		{after, finalize, 0, fmt.Sprint("state level ", newLevel), 1, 1},

		{before, check, 0, fmt.Sprintf("before-level-%d.snapshot", newLevel), 0, 1},
		{mixed, check, 0, "still to upgrade: " + older + "\n", 0, 1},
		{migrating, check, 4, "has yet to migrate", 0, 1},
		{ending, check + " --wait", 0, "may be upgraded", 0, 4},
		{behind, check, 4, "cannot read the state: upgrade it now", 0, 1},
	} {
		bubble.Test(t, func(t *testing.T) {
			last := c.phases[len(c.phases)-1]
			f := inTurn(newFake(webTier()...), "GetClusterStatus", c.phases...)
			f.answer("FinalizeUpgrade", last, nil).answer("PromoteNode", last, nil).answer("SetInstanceHealth", webTier()[7], nil)
			r := runIn(t.Context(), t, f, files, nil, strings.Fields(c.command)...)
			printed := r.out.String() + r.err.String()
			changes, questions := countCalls(f)
			if r.code != c.code || !strings.Contains(printed, c.printed) || changes != c.changes || c.questions >= 0 && questions != c.questions {
				t.Errorf("%s at %v: exit code %d, want %d and %q:\n%s\nsent %q", c.command, last, r.code, c.code, c.printed, printed, f.recorded())
			}
		})
	}
}

func countCalls(f *fake) (changes, questions int) {
	for _, request := range f.recorded() {
		hasID := strings.Contains(request, `"requestId"`) && !strings.Contains(request, `"validateOnly"`)
		if hasID || strings.HasPrefix(request, "ExecInstance") {
			changes++
		}
		if strings.HasPrefix(request, "GetClusterStatus") {
			questions++
		}
	}
	return changes, questions
}

func TestAComposeProjectIsRefusedBeforeItsPlan(t *testing.T) {
	f := newFake().answer("GetClusterStatus", phase(oldLevel, "n1", oldLevel), nil)
	r := run(t, f, "name: shop\nservices: {web: {image: web}}", "apply", "-f", "-")
	if sent := f.recorded(); r.code != 4 || !strings.HasPrefix(sent[len(sent)-1], "GetClusterStatus") {
		t.Errorf("exit code %d: %s\nsent %q", r.code, &r.err, sent)
	}
}

func TestAChangeIsNotSentIfTheStatusFails(t *testing.T) {
	f := newFake(webTier()...).answer("GetClusterStatus", nil, refused(codes.Internal, "INTERNAL", "broken"))
	r := run(t, f, "", "group", "update", "web", "--max", "9")
	if changes, _ := countCalls(f); r.code != 1 || changes > 0 {
		t.Errorf("exit code %d: %s\nsent %q", r.code, &r.err, f.recorded())
	}
}

func TestACallerWithoutRightsGetsTheRefusalOfItsChange(t *testing.T) {
	f := newFake().answer("GetClusterStatus", nil, refused(codes.PermissionDenied, "PERMISSION_DENIED", "lacks STATUS"))
	f.answer("PauseGroup", nil, refused(codes.PermissionDenied, "PERMISSION_DENIED", "lacks OPERATE"))
	if r := run(t, f, "", "group", "pause", "web"); r.code != 5 || !strings.Contains(r.err.String(), "lacks OPERATE") {
		t.Errorf("exit code %d: %s", r.code, &r.err)
	}
}
