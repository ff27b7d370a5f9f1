package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var update = flag.Bool("update", false, "write the golden files anew")

// ran is one command line run against a fake server in this process.
type ran struct {
	out, err bytes.Buffer
	code     int
	fake     *fake
}

func run(t *testing.T, f *fake, stdin string, args ...string) *ran {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	return runIn(ctx, t, f, stdin, nil, args...)
}

func runIn(ctx context.Context, t *testing.T, f *fake, stdin string, env map[string]string, args ...string) *ran {
	t.Helper()
	return runApp(ctx, t, f, stdin, env, false, args...)
}

// onTerminal runs it as if all streams were one.
func onTerminal(t *testing.T, f *fake, stdin string, env map[string]string, args ...string) *ran {
	t.Helper()
	return runApp(t.Context(), t, f, stdin, env, true, args...)
}

func runApp(ctx context.Context, t *testing.T, f *fake, stdin string, env map[string]string, terminal bool, args ...string) *ran {
	t.Helper()
	listener := bufconn.Listen(1 << 20)
	f.serve(t, listener)
	r := &ran{fake: f}
	a := &app.App{
		In: strings.NewReader(stdin), Out: &r.out, Err: &r.err,
		InTerminal: terminal, OutTerminal: terminal, ErrTerminal: terminal,
		Width: func() int { return 80 },
		Env:   func(name string) string { return env[name] },
		Now:   func() time.Time { return now },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if strings.HasPrefix(address, "127.0.0.9:") {
				return nil, errors.New("connection refused")
			}
			return listener.DialContext(ctx)
		},
	}
	if slices.Contains(args, "--timeout") { // it needs a clock that runs
		start := time.Now()
		a.Now = func() time.Time { return now.Add(time.Since(start)) }
	}
	r.code = command.Run(ctx, a, args)
	return r
}

func TestCommands(t *testing.T) {
	scaled := activity(webGroup, 43, pb.Activity_SCALE_OUT, pb.Activity_IN_PROGRESS)
	scaling := func() *fake {
		return newFake(webTier()...).answer("SetDesiredCapacity", scaled, nil).answer("AdjustGroup", scaled, nil).
			answer("ExecuteRule", scaled, nil).answer("RemoveInstances", scaled, nil)
	}
	cooling := refusedWith(codes.FailedPrecondition, "COOLDOWN", "group web cools down until 18:05:32", map[string]string{"activity": webGroup + "/activities/44"},
		&errdetails.RetryInfo{RetryDelay: durationpb.New(12 * time.Second)})
	elsewhere := refusedWith(codes.FailedPrecondition, "GROUP_PAUSED", "group web is paused", map[string]string{"activity": "namespaces/team-a/groups/web/activities/17"})
	group := webTier()[1]
	alarm := webTier()[4]
	instance := webTier()[7]
	points := &pb.QueryMetricsResponse{Points: []*pb.QueryMetricsResponse_Point{
		{Time: at(0), Value: proto.Float64(12.5), Samples: proto.Int32(3)}, {Time: at(time.Minute), Value: proto.Float64(1e6), Samples: proto.Int32(1)},
	}}
	transferred := threeNodes()
	transferred.Leader = "n2"
	clustered := func() *fake {
		return newFake().answer("GetClusterStatus", threeNodes(), nil).answer("TransferLeadership", transferred, nil).
			answer("AddNode", threeNodes(), nil).answer("RemoveNode", threeNodes(), nil).answer("PromoteNode", threeNodes(), nil).answer("DemoteNode", threeNodes(), nil).
			answer("FinalizeUpgrade", threeNodes(), nil).answer("SetAutopilot", &pb.Autopilot{StabilizationTime: durationpb.New(5 * time.Second), RemoveDeadAfter: durationpb.New(24 * time.Hour)}, nil).
			answer("SetTime", &pb.SetTimeResponse{Before: at(240 * time.Hour), Time: at(0), Changed: true}, nil)
	}
	eventful := func() *fake { f := newFake(webTier()...); f.events = someEvents(); return f }
	known := func() *fake { return newFake(webTier()...) }
	spaced := func() *fake {
		return newFake(&pb.Namespace{
			Name: "namespaces/team-a", Ari: "ari:as:main:team-a:namespace/team-a", CreateTime: at(0), Etag: "3", Labels: map[string]string{"cost": "7"},
			Quotas: map[string]int32{"groups": 20, "rules": 5}, Usage: map[string]int32{"groups": 3, "instances": 12, "configurations": 1},
		})
	}
	hosted := func() *fake {
		free, drained := twoHosts()
		f := newFake(append(webTier(), free, drained)...)
		for _, method := range []string{"CordonHost", "UncordonHost", "CancelHostDrain", "LoseHost", "ForgetHost", "UpdateHost"} {
			f.answer(method, free, nil)
		}
		f.answers["DrainHost"] = func(request proto.Message) (proto.Message, error) { return f.get(request.(*pb.DrainHostRequest).Name) }
		f.answer("ListOfferings", &pb.ListOfferingsResponse{Offerings: []*pb.Offering{
			{Provider: "sim", Zone: "a", Host: "h1", Instances: proto.Int32(7)}, {Provider: "sim", Zone: "b", Host: "h2", Instances: proto.Int32(0), Obstacle: "host h2 is cordoned"},
		}}, nil)
		return f.answer("ListHosts", &pb.ListHostsResponse{Hosts: []*pb.Host{free, drained}, TotalSize: proto.Int32(2)}, nil)
	}

	checkGolden(t, []goldenFile{
		{"configuration", known, []string{
			"configuration list", "configuration list -o wide", "configuration get web -o json", "configuration get web -o yaml", "configuration list --no-headers", "configuration list --jq .configurations[].provider", "configuration list -o name",
			"configuration create batch --provider local --command sleep --command 100 --env A=1,2 --env B= --cpu-millis 250 --port 80,81 --instance-type small=2 --disk 20:ssd --stop-timeout 5s --label x=y --arg --verbose",
			"configuration create batch --provider local -o json -- sleep 100",
			"configuration create web --provider local",
			"configuration update web --image web:2", "configuration update web --clear env,cpu-millis", "configuration update web -- sleep 100", "configuration update web --command a -- b", "configuration update web",
			"configuration versions web", "configuration describe web", "configuration delete web --yes", "configuration delete web",
		}},
		{"namespace", spaced, []string{
			"namespace list", "namespace list -o wide", "namespace get team-a -o json", "namespace describe namespaces/team-a",
			"namespace create team-b --quota groups=20 --quota instances=500", "namespace create team-b --quota groups=many", "namespace create Team",
			"namespace update team-a --quota groups=30 --quota rules-", "namespace delete team-a --yes", "namespace delete team-a",
		}},
		{"group", known, []string{
			"group list", "group list -o wide", "group list -o json --stale", "group get web web -o json", "group list -n empty -o json", "group list -o yaml --jq .", "group list -o name", "group get web", "group get web -o yaml", "group get nope", "group get nope web nope2 -o name", "group list -A", "group describe web",
			"group create api --min 1 --max 5 --desired 2 --configuration web@3 --balancer edge/api:81,weight=2,drain=5s --access-list files/db --zone a --zone b --health-check provider,balancer --grace-period 30s --cooldown 1m --probe-http /healthz --termination-policy newest-instance --deletion-protection force-only --label tier=api --paused",
			"group create api --max 5 -o name", "group create api --max 5 --dry-run", "group create web --max 1",
			"group update web --max 10 --grace-period 10s --etag 7", "group update web --configuration web@DEFAULT -o yaml",
			"group delete web --yes", "group delete web --force --yes -o name", "group delete web --force",
		}},
		{"group_scaling", scaling, []string{
			"group set-desired web 5", "group set-desired web 5 --honor-cooldown -o json --request-id once", "group set-desired web 5 --dry-run", "group set-desired web 5 --dry-run -o json", "group set-desired web 5 --dry-run --wait -o name", "group set-desired web five", "group set-desired web -1",
			"group adjust web +3", "group adjust web -2", "group adjust web -10% --min-adjustment-magnitude 2", "group adjust web =5", "group adjust web =50%",
			"group adjust web --adjustment 2 --adjustment-type exact-capacity", "group adjust web", "group adjust web +x", "group adjust web +1 --adjustment 1",
			"rule execute web/add-two", "rule execute ari:as:main:default:rule/web/add-two --honor-cooldown -o name", "rule execute web/add-two --metric-value 91.5 --breach-threshold 70", "rule execute add-two",
			"instance remove web/i-00000000000000001 web/i-00000000000000002", "instance remove web i-00000000000000001 --decrement", "instance remove web namespaces/default/groups/web/instances/i-1 web/i-2", "instance remove web api/i-2", "instance remove web/i-1 api/i-2", "instance remove web",
		}},
		{"group_refused", func() *fake {
			return known().answer("SetDesiredCapacity", nil, cooling).answer("ExecuteRule", nil, elsewhere).
				answer("PauseGroup", nil, status.Error(codes.PermissionDenied, "role viewer may not")).
				answer("ResumeGroup", nil, refused(codes.Aborted, "ETAG_MISMATCH", "etag is 8")).
				answer("UpdateGroup", nil, refused(codes.InvalidArgument, "INVALID_ARGUMENT", "max_size: 1 is below min_size 2", &errdetails.BadRequest{FieldViolations: []*errdetails.BadRequest_FieldViolation{
					{Field: "max_size", Description: "1 is below min_size 2"}, {Field: "zones", Description: "no such zone"},
				}})).
				answer("AdjustGroup", nil, refused(codes.OutOfRange, "OUT_OF_RANGE", "desired 99 is above max_size 8"))
		}, []string{
			"group set-desired web 5", "group pause web", "group resume web", "group update web --max 1", "group adjust web =99", "rule execute web/add-two -n team-a",
		}},
		{"group_orders", func() *fake {
			order := &pb.Group_Order{Principal: "cert:alice", Reason: "sale", EndTime: at(2 * time.Hour)}
			ordered := proto.Clone(group).(*pb.Group)
			ordered.TimedPause = order
			ordered.Override = &pb.Group_Override{MinSize: new(int32(20)), MaxSize: new(int32(20)), Order: order}
			return known().answer("OverrideGroup", ordered, nil).answer("ClearGroupOverride", group, nil).answer("PauseGroup", ordered, nil).
				answer("ListGroups", &pb.ListGroupsResponse{Groups: []*pb.Group{ordered}}, nil)
		}, []string{
			"group override web --min 20 --for 2h --reason sale", "group override web --max 0 --until 2030-01-01T08:00:00+01:00",
			"group override web --clear --dry-run", "group pause web --for 30m", "group list",
			"group override web", "group override web --min 3", "group override web --min 3 --for 1h --until 2030-01-01T08:00:00Z",
			"group override web --clear --min 3", "group override web --min 3 --for soon", "group pause web --reason why",
		}},
		{"group_processes", func() *fake {
			return known().answer("PauseGroup", group, nil).answer("ResumeGroup", group, nil).answer("SuspendProcesses", group, nil).answer("ResumeProcesses", group, nil)
		}, []string{
			"group pause web", "group resume web -o name", "group suspend web launch health-check", "group suspend web ALARM,SCHEDULED", "group suspend web nothing",
			"group resume-processes web LAUNCH", "group suspend web", "group pause web/x",
		}},
		{"rule", known, []string{
			"rule list web", "rule list web -o wide", "rule list", "rule get web/add-two -o json", "rule describe web/less", "rule get web/nope", "rule get add-two",
			"rule create web/more --adjustment 3", "rule create web/fewer --adjustment-type percent-change-in-capacity --adjustment -25 --rounding nearest --cooldown 90s --enabled=false",
			"rule create nope/more --adjustment 3", "rule update web/less --enabled", "rule update web/less --adjustment -20", "rule delete web/add-two web/less --yes",
		}},
		{"scheduled_task", known, []string{
			"scheduled-task list web", "scheduled-task list web -o wide", "scheduled-task get web/evening -o yaml", "scheduled-task describe web/evening",
			"scheduled-task create web/night --cron @daily --time-zone UTC --rule add-two --launch-window 1m",
			"scheduled-task create web/once --start-time 2026-03-01T00:00:00Z --min 1 --desired 2 --max 3", "scheduled-task create web/bad --start-time tomorrow",
			"scheduled-task update web/evening --max 20", "scheduled-task delete web/evening --yes",
		}},
		{"alarm_task", func() *fake {
			return known().answer("EnableAlarmTask", alarm, nil).answer("DisableAlarmTask", alarm, nil)
		}, []string{
			"alarm-task list web", "alarm-task list web -o wide", "alarm-task get web/cpu-high -o json", "alarm-task describe web/cpu-high",
			"alarm-task create web/busy --metric requests --source push --dimension host=a --statistic p99 --period 10s --comparison greater-than --threshold 99.5 --evaluation-periods 3 --datapoints-to-alarm 2 --rule add-two",
			"alarm-task create web/busy --comparison above", "alarm-task update web/cpu-high --threshold 80", "alarm-task enable web/cpu-high", "alarm-task disable web/cpu-high", "alarm-task delete web/cpu-high --yes",
		}},
		{"instance", func() *fake {
			return known().answer("SetInstanceHealth", instance, nil).
				answer("SetInstanceProtection", &pb.SetInstanceProtectionResponse{Instances: []*pb.Instance{instance.(*pb.Instance)}}, nil)
		}, []string{
			"instance list web", "instance list web -o wide --all", "instance list web -o name --limit 1", "instance list web --filter state=PENDING --order-by create_time",
			"instance get web/i-00000000000000001", "instance get web/i-00000000000000001 -o wide", "instance get namespaces/default/groups/web/instances/i-00000000000000002 -o name",
			"instance describe web/i-00000000000000001", "instance protect web/i-00000000000000001", "instance unprotect web i-00000000000000001 -o json",
			"instance set-health web/i-00000000000000001 unhealthy --respect-grace-period", "instance set-health web/i-00000000000000001 sick",
		}},
		{"activity", known, []string{
			"activity list web", "activity list web -o wide --limit 0", "activity list web --status IN_PROGRESS", "activity list web --status FAILED --filter kind=REMOVE --limit 1 -o name",
			"activity get web/42", "activity get web/41 --wait", "activity get web/41 -o json", "activity describe web/41", "activity describe web/42",
		}},
		{"event", eventful, []string{
			"event watch --limit 5 --after 0", "event watch --group web --limit 4 --after 0 -o wide", "event watch web --after 2 --limit 1 -o json", "event watch --after 4 --limit 1 -o yaml",
			"event watch --type instance-state,INSTANCE_STEP --limit 2 --after 0", "event watch -o name", "event watch --type nothing", "event watch web --group api",
		}},
		{"event_list", func() *fake {
			events := someEvents()
			slices.Reverse(events)
			return known().answer("QueryEvents", &pb.QueryEventsResponse{Events: events[:2], NextBeforeIndex: 4}, nil)
		}, []string{
			"event list --limit 2", "event list web -n staging --type instance-step --before 6 --stale -o json",
			"event list -o name", "event list --type nothing", "event list --before yesterday",
		}},
		{"event_list_end", func() *fake {
			return known().answer("QueryEvents", &pb.QueryEventsResponse{CompleteSince: at(0)}, nil)
		}, []string{"event list web"}},
		{"metric", func() *fake {
			return known().answer("PutMetrics", &pb.PutMetricsResponse{Accepted: proto.Int32(2)}, nil).answer("QueryMetrics", points, nil)
		}, []string{
			"metric put web requests=120.5 errors=0", "metric put web load=1 --instance i-00000000000000001 --time 2026-01-31T18:00:00Z -o json", "metric put web load", "metric put web load=NaN",
			"metric query web requests", "metric query web cpu_utilization --source provider --statistic maximum --period 10s --since 10m -o json", "metric query web x --start yesterday",
		}},
		{"metric_without_samples", func() *fake { return known().answer("QueryMetrics", &pb.QueryMetricsResponse{}, nil) }, []string{
			"metric query web cpu_utilization --source provider", "metric query web requests -o json",
		}},
		{"cluster", clustered, []string{
			"cluster status", "cluster status -o wide", "cluster status -o json", "cluster transfer-leadership n2 -o name", "cluster transfer-leadership", "cluster set-time", "cluster set-time --force --dry-run", "cluster set-time -o json",
			"cluster add-node n4 10.0.0.4:7490", "cluster remove-node n3 --dry-run", "cluster remove-node n3", "cluster promote n3", "cluster demote n3 -o name", "cluster upgrade-check", "cluster finalize-upgrade", "cluster finalize-upgrade --dry-run", "cluster autopilot get", "cluster autopilot set --remove-dead-after 24h", "cluster autopilot set --stabilization-time 1m -o json", "node list", "node list -o yaml", "node list -o name",
		}},
		{"upgrade_tokens", func() *fake {
			return clustered().answer("ListFindings", &pb.ListFindingsResponse{Findings: []*pb.Finding{
				{Problem: "Token 1a2b3c4d (ci) can run commands on the nodes.", Next: "To forbid that, set lock-commands."},
			}}, nil)
		}, []string{"cluster upgrade-check", "cluster finalize-upgrade", "cluster finalize-upgrade -o name"}},
		{"audit", func() *fake {
			return newFake().answer("TailAuditLog", &pb.AuditEntry{
				Time: at(0), Node: "n1", Principal: "cert:alice", Source: "192.0.2.1", Method: "/autoscaling.v1.GroupService/PauseGroup",
				Resource: webGroup, CallId: "c-1", Decision: pb.AuditEntry_DENIED, Reason: "PERMISSION_DENIED OPERATE",
			}, nil)
		}, []string{"audit tail", "audit tail -f --lines 3 -o json", "audit tail -o name"}},
		{"host-added", func() *fake {
			h := &pb.Host{
				Name: "hosts/containers/h4", State: pb.Host_READY, Address: "10.0.0.14", Drain: &pb.Host_Drain{Remove: true},
				Ssh: &pb.Host_Ssh{Address: "10.0.0.14:22", User: "as-engine", HostKey: "ssh-ed25519 AAAA"},
			}
			key := &pb.HostSshKey{PublicKey: "ssh-ed25519 BBBB", AuthorizedKeysLine: "restrict ssh-ed25519 BBBB as:1"}
			return newFake(h).answer("DeleteHost", h, nil).answer("EnsureHostSshKey", key, nil)
		}, []string{
			"host ssh-key", "host ssh-key -o json", "host remove containers/h4", "host get containers/h4 -o wide",
			"host describe containers/h4",
		}},
		{"host", hosted, []string{
			"host list", "host list -o wide", "host get sim/h1 -o json", "host get hosts/sim/h2", "host get h1", "host describe sim/h2", "host cordon sim/h1", "host uncordon sim/h1 --dry-run",
			"host drain sim/h2 --reason disk", "host drain sim/h1 --force --deadline 2026-01-31T20:00:00Z -o name", "host drain sim/h1 --wait", "host cancel-drain sim/h2", "host lost sim/h1 --fenced", "host forget sim/h1", "instance list web --host h1",
			"host describe sim/h1", "host update sim/h1 --reserved-memory-mib 1024 --overcommit-cpu 1.5", "host update sim/h1 --label rack=7 --label disk-", "host update sim/h1 --overcommit-cpu many",
			"offering list --configuration web", "offering list",
		}},
		{"provider", func() *fake {
			return newFake().answer("ForgetMachines", &pb.ForgetMachinesResponse{Provider: "local", Instances: 3, Configured: true}, nil).
				answer("RemoveMachine", &emptypb.Empty{}, nil)
		}, []string{
			"provider remove-machine local m-1 --yes", "provider remove-machine local m-1 --dry-run", "provider remove-machine local m-1",
			"provider forget-machines local --yes", "provider forget-machines local --dry-run", "provider forget-machines local", "provider forget-machines",
		}},
	})
}

// goldenFile is what a golden file has: command lines, each against a fake of its
// own.
type goldenFile struct {
	file string
	fake func() *fake
	// lines are command lines; words are separated by spaces, which none has in it.
	lines []string
}

func checkGolden(t *testing.T, files []goldenFile) {
	for _, test := range files {
		t.Run(test.file, func(t *testing.T) {
			var b bytes.Buffer
			for _, line := range test.lines {
				r := run(t, test.fake(), "", strings.Fields(line)...)
				b.WriteString(r.record(line))
			}
			golden(t, test.file+".txt", b.String())
		})
	}
}

// record is what the golden files have of a command line.
func (r *ran) record(line string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "$ asctl %s\n", line)
	for _, request := range r.fake.recorded() {
		fmt.Fprintf(&b, "> %s\n", request)
	}
	b.WriteString(r.out.String())
	for text := range strings.Lines(r.err.String()) {
		b.WriteString("! " + text)
	}
	fmt.Fprintf(&b, "= %d\n\n", r.code)
	return b.String()
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", "golden", name)
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); d != "" {
		t.Errorf("%s (-want +got; -update writes it anew):\n%s", path, d)
	}
}
