package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// refreshing returns the group web with refresh 2, from web@1 to web@2.
func refreshing(state pb.Refresh_State, replaced int32, message string, changes ...func(*pb.Group)) *pb.Group {
	source := &pb.VersionReference{Name: "web", Version: 1}
	g := &pb.Group{
		Name: webGroup, Uid: "u", State: pb.Group_ACTIVE, LaunchConfiguration: source,
		Configuration: &pb.Group_ConfigurationReference{Name: "namespaces/default/configurations/web"},
		Refresh: &pb.Refresh{
			Id: 2, State: state, Source: source, Target: &pb.VersionReference{Name: "web", Version: 2},
			Replaced: &replaced, Remaining: proto.Int32(4 - replaced), Message: message, StartTime: timestamppb.New(then),
		},
	}
	for _, change := range changes {
		change(g)
	}
	return g
}

func waitsFor(d time.Duration) func(*pb.Group) {
	return func(g *pb.Group) { g.Refresh.WaitEndTime = timestamppb.New(now.Add(d)) }
}

func withTraffic(g *pb.Group) {
	g.Refresh.Traffic = &pb.Refresh_Traffic{
		New: &pb.Refresh_Cohort{Requests: 40, Errors: 38, LatencyP90: durationpb.New(2 * time.Millisecond)},
		Old: &pb.Refresh_Cohort{Requests: 160, LatencyP90: durationpb.New(6 * time.Millisecond)},
	}
}

func heldBack(g *pb.Group) {
	g.Conditions = []*pb.Condition{{Type: "NOT_ROLLED_OUT", Status: pb.Condition_TRUE}}
}

// inTurn makes each call of the method return the next response, and further calls the last one.
func inTurn[M proto.Message](f *fake, method string, responses ...M) *fake {
	f.answers[method] = func(proto.Message) (proto.Message, error) {
		next := responses[0]
		responses = responses[min(1, len(responses)-1):]
		return next, nil
	}
	return f
}

func TestWaitForARefresh(t *testing.T) {
	const cause = "new instances fail; last log line: no database"
	canary := refreshing(pb.Refresh_CANARY, 0, "")
	for _, test := range []struct {
		name, verb string
		states     []*pb.Group
		code       int
		out, err   string
	}{
		{
			"successful", "refresh", []*pb.Group{
				canary, refreshing(pb.Refresh_CANARY, 0, "the canary serves", waitsFor(30*time.Second)),
				refreshing(pb.Refresh_CANARY, 0, "the canary serves", waitsFor(29*time.Second)),
				refreshing(pb.Refresh_REPLACING, 1, ""), refreshing(pb.Refresh_SUCCESSFUL, 4, ""),
			},
			0, "group/web refresh 2 (web@1->web@2) ended SUCCESSFUL\n", `web refresh 2 CANARY, 0 of 4 replaced
web refresh 2 CANARY, 0 of 4 replaced; 30s left: the canary serves
web refresh 2 REPLACING, 1 of 4 replaced
web refresh 2 SUCCESSFUL, 4 of 4 replaced
`,
		},
		{
			"rolled back", "refresh", []*pb.Group{
				canary, refreshing(pb.Refresh_ROLLING_BACK, 0, cause, withTraffic),
				refreshing(pb.Refresh_ROLLING_BACK, 1, cause+"; a wave runs", withTraffic), refreshing(pb.Refresh_ROLLED_BACK, 4, cause, withTraffic),
			},
			1, "", `web refresh 2 CANARY, 0 of 4 replaced
refresh 2 of group web is rolling back to web@1: new instances fail; last log line: no database
  new: 38 of 40 requests failed, p90 2ms; old: 0 of 160 requests failed, p90 6ms
  see: asctl group requests web --status 5xx
web refresh 2 ROLLING_BACK, 0 of 4 replaced
web refresh 2 ROLLING_BACK, 1 of 4 replaced; a wave runs
web refresh 2 ROLLED_BACK, 4 of 4 replaced
asctl: refresh 2 of group web ended ROLLED_BACK
  the group launches web@1
`,
		},
		{
			"failed", "refresh", []*pb.Group{canary, refreshing(pb.Refresh_FAILED, 0, cause, withTraffic)},
			1, "", `web refresh 2 CANARY, 0 of 4 replaced
web refresh 2 FAILED, 0 of 4 replaced
asctl: refresh 2 of group web ended FAILED: new instances fail; last log line: no database
  new: 38 of 40 requests failed, p90 2ms; old: 0 of 160 requests failed, p90 6ms
  see: asctl group requests web --status 5xx
  the group launches web@1
`,
		},
		{
			"superseded", "refresh", []*pb.Group{canary, refreshing(pb.Refresh_SUCCESSFUL, 4, "", func(g *pb.Group) { g.Refresh.Id++ })},
			1, "", `web refresh 2 CANARY, 0 of 4 replaced
asctl: refresh 2 of group web was superseded by refresh 3 (web@1->web@2): asctl group get web --wait
`,
		},
		{
			"approval", "refresh", []*pb.Group{
				refreshing(pb.Refresh_CHECKPOINT, 2, "", waitsFor(24*time.Hour), func(g *pb.Group) { g.Rollout = &pb.Rollout{RequireApproval: true} }),
				refreshing(pb.Refresh_CANCELLED, 2, "", withTraffic),
			},
			1, "", `refresh 2 of group web waits for approval: asctl group continue-refresh web
web refresh 2 CHECKPOINT, 2 of 4 replaced; 24h left
web refresh 2 CANCELLED, 2 of 4 replaced
asctl: refresh 2 of group web ended CANCELLED
  the group launches web@1
`,
		},
		{
			"rollback", "rollback", []*pb.Group{refreshing(pb.Refresh_ROLLING_BACK, 0, ""), refreshing(pb.Refresh_ROLLED_BACK, 4, "")},
			0, "group/web refresh 2 (web@1->web@2) ended ROLLED_BACK\n", `web refresh 2 ROLLING_BACK, 0 of 4 replaced
web refresh 2 ROLLED_BACK, 4 of 4 replaced
`,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			f := newFake().answer("RefreshGroup", test.states[0], nil).answer("RollbackGroup", test.states[0], nil)
			r := run(t, inTurn(f, "GetGroup", test.states[1:]...), "", "group", test.verb, "web", "--wait")
			if r.code != test.code || r.out.String() != test.out || r.err.String() != test.err {
				t.Errorf("exit code %d, output %q, stderr:\n%s", r.code, r.out.String(), r.err.String())
			}
		})
	}
}

func TestARefreshIsRedrawnWithItsMessageOnATerminal(t *testing.T) {
	f := newFake().answer("RefreshGroup", refreshing(pb.Refresh_CANARY, 0, "the canary serves", waitsFor(30*time.Second)), nil)
	f.answer("GetGroup", refreshing(pb.Refresh_SUCCESSFUL, 4, ""), nil)
	r := onTerminal(t, f, "", map[string]string{"NO_COLOR": "1"}, "group", "refresh", "web", "--wait")
	if want := "replaced\n  30s left: the canary serves\r\x1b[K\x1b[A\r\x1b[Kweb refresh 2 "; r.code != 0 || !strings.Contains(r.err.String(), want) {
		t.Errorf("exit code %d, stderr %q", r.code, r.err.String())
	}
}

func TestWaitForARefreshOutlastsAnElectionButNotItsTimeout(t *testing.T) {
	canary := refreshing(pb.Refresh_CANARY, 0, "")
	f, calls := newFake().answer("RefreshGroup", canary, nil), 0
	f.answers["GetGroup"] = func(proto.Message) (proto.Message, error) {
		if calls++; calls <= 3 {
			return nil, refused(codes.Unavailable, "NO_LEADER", "no leader")
		}
		return refreshing(pb.Refresh_SUCCESSFUL, 4, ""), nil
	}
	if r := run(t, f, "", "group", "refresh", "web", "--wait"); r.code != 0 {
		t.Errorf("exit code %d, stderr %q", r.code, r.err.String())
	}
	r := run(t, newFake(canary).answer("RefreshGroup", canary, nil), "", "group", "refresh", "web", "--wait", "--timeout", "2s")
	if r.code != 124 || !strings.HasSuffix(r.err.String(), "it goes on: asctl group get web --wait\n") {
		t.Errorf("exit code %d, stderr %q", r.code, r.err.String())
	}
}

func TestApplyReportsTheRefreshesOfGroupsThatUseItsConfigurations(t *testing.T) {
	const configuration = "kind: Configuration\nmetadata: {name: web}\nspec: {provider: sim}\n"
	earlier := refreshing(pb.Refresh_SUCCESSFUL, 4, "", func(g *pb.Group) { g.Refresh.Id-- })
	canary, failed := refreshing(pb.Refresh_CANARY, 0, ""), refreshing(pb.Refresh_ROLLED_BACK, 4, "exit status 3", heldBack)
	successful := refreshing(pb.Refresh_SUCCESSFUL, 4, "")
	other := refreshing(pb.Refresh_CANARY, 0, "", func(g *pb.Group) { g.Configuration.Name += "2" })
	const target = "namespace default, at 127.0.0.1:7400\n"
	const again = "group web launches web@1, not the version that it names (NOT_ROLLED_OUT)\n" +
		"  refresh 2 ended ROLLED_BACK: exit status 3\n  to try again: asctl group refresh web\n"
	for _, test := range []struct {
		name, flag          string
		before, after, last *pb.Group
		code                int
		err                 string
	}{
		{"started", "--wait=false", earlier, canary, nil, 0,
			"refresh 2 of group web (web@1->web@2) has started; to follow it: asctl group get web --wait\n"},
		{"not compared", "--wait", earlier, canary, refreshing(pb.Refresh_SUCCESSFUL, 4, "too little traffic"), 0, "4 of 4 replaced; too little traffic\n"},
		{"successful", "--wait", earlier, canary, successful, 0, "SUCCESSFUL, 4 of 4 replaced\n"},
		{"running already", "--wait", canary, canary, failed, 1, "ended ROLLED_BACK: exit status 3\n  the group launches web@1\n"},
		{"failed before the wait", "--wait", earlier, refreshing(pb.Refresh_FAILED, 0, ""), nil, 1, "ended FAILED\n  the group launches web@1\n"},
		{"failed manifest again", "--wait=false", failed, failed, nil, 0, "warning: " + again},
		{"failed manifest again, waiting", "--wait", failed, failed, nil, 1, "asctl: " + again},
		{"old refresh", "--wait", earlier, earlier, nil, 0, ""},
		{"other configuration", "--wait", other, other, nil, 0, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			f := inTurn(newFake().answer("GetGroup", test.last, nil), "ListGroups",
				&pb.ListGroupsResponse{Groups: []*pb.Group{test.before}}, &pb.ListGroupsResponse{Groups: []*pb.Group{test.after}})
			r := run(t, f, configuration, "apply", "-f", "-", test.flag)
			if got := r.err.String(); r.code != test.code || !strings.HasSuffix(got, test.err) || test.err == "" && got != target {
				t.Errorf("exit code %d, stderr:\n%s", r.code, got)
			}
		})
	}
}

func TestWaitOnAGroupPassesOverWavesAndCancelledActivities(t *testing.T) {
	running := func(id int, kind pb.Activity_Kind) *pb.Activity {
		return activity(webGroup, id, kind, pb.Activity_IN_PROGRESS)
	}
	for kind, code := range map[pb.Activity_Kind]int{pb.Activity_SCALE_IN: 0, pb.Activity_DELETE_GROUP: 1} {
		f := inTurn(newFake(webTier()...), "ListActivities",
			&pb.ListActivitiesResponse{Activities: []*pb.Activity{running(44, pb.Activity_REFRESH), running(43, pb.Activity_SCALE_OUT)}},
			&pb.ListActivitiesResponse{Activities: []*pb.Activity{running(45, kind)}})
		inTurn(f, "GetActivity", scaleOut(pb.Activity_CANCELLED, 33, 1), activity(webGroup, 45, kind, pb.Activity_SUCCESSFUL))
		withInService(5)(f.resources[1].(*pb.Group))
		r := run(t, f, "", "group", "update", "web", "--max", "9", "--wait")
		if got := r.err.String(); r.code != code || strings.Contains(got, "web/44") || strings.Contains(got, "web/45") != (code == 0) {
			t.Errorf("cancelled by %s: exit code %d, stderr:\n%s", kind, r.code, got)
		}
	}
}

func TestGroupsAndInstancesShowRefreshWarmPoolAndSleep(t *testing.T) {
	g := refreshing(pb.Refresh_REPLACING, 1, "a wave runs", withTraffic)
	g.MaxSize, g.Counts = proto.Int32(4), &pb.Group_Counts{Warmed: proto.Int32(1)}
	g.WarmPool = &pb.WarmPool{Size: 2, Mode: pb.WarmPool_PAUSED}
	g.ScaleToZero = &pb.ScaleToZero{IdleTime: durationpb.New(time.Minute), HoldTimeout: durationpb.New(time.Second)}
	f := newFake(g, &pb.Instance{Name: webGroup + "/instances/i-1", State: pb.Instance_IN_SERVICE, Canary: true},
		&pb.Instance{Name: webGroup + "/instances/i-2", State: pb.Instance_PENDING, Pool: pb.Instance_WARM})
	for line, wants := range map[string][]string{
		"group get web": {"CONFIG LAUNCHES REFRESH WARMED web ACTIVE,ASLEEP", "web web@1 REPLACING,1/4 1/2"},
		"group describe web": {
			"Launches: web@1 Refresh: 2, web@1->web@2, REPLACING, 1 of 4 replaced Message: a wave runs Traffic: new: 38 of 40",
			"Warm pool: 1 warmed, size 2, mode PAUSED", "Scale to zero: after 1m0s",
		},
		"instance list web": {"i-1 IN_SERVICE,CANARY", "i-2 PENDING,WARM"},
	} {
		r := run(t, f, "", strings.Fields(line)...)
		for _, want := range wants {
			if !strings.Contains(strings.Join(strings.Fields(r.out.String()), " "), want) {
				t.Errorf("%s lacks %q:\n%s%s", line, want, r.out.String(), r.err.String())
			}
		}
	}
}

// A pipeline repeats the command whose wait was cut short. The refresh is then running already.
func TestARepeatedUpdateWaitsForTheRunningRefresh(t *testing.T) {
	canary := refreshing(pb.Refresh_CANARY, 0, "")
	f := newFake().answer("UpdateGroup", canary, nil).answer("ListGroups", &pb.ListGroupsResponse{Groups: []*pb.Group{canary}}, nil)
	f.answer("GetGroup", refreshing(pb.Refresh_ROLLED_BACK, 4, "exit status 3", heldBack), nil)
	r := run(t, f, "", "group", "update", "web", "--configuration", "web@2", "--wait")
	if r.code != 1 || !strings.Contains(r.err.String(), "ended ROLLED_BACK: exit status 3") {
		t.Errorf("exit code %d, output %q, stderr %q", r.code, r.out.String(), r.err.String())
	}
}
