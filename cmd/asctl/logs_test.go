package main

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// loggingInstance returns an instance that was created and last changed so many seconds after then.
func loggingInstance(id string, state pb.Instance_State, seconds int) *pb.Instance {
	at := timestamppb.New(then.Add(time.Duration(seconds) * time.Second))
	return &pb.Instance{Name: webGroup + "/instances/" + id, State: state, CreateTime: at, UpdateTime: at}
}

// withLogs lets the fake send the logs, by instance. The log "down" is on a host that does not respond.
func withLogs(f *fake, logs map[string]string) *fake {
	f.answers["StreamInstanceLogs"] = func(m proto.Message) (proto.Message, error) {
		r := m.(*pb.StreamInstanceLogsRequest)
		_, id := resource.SplitName(r.Name)
		text, kept := logs[id]
		switch {
		case !kept:
			return nil, refused(codes.NotFound, "NOT_FOUND", "no output of "+id)
		case text == "down":
			return nil, refused(codes.Internal, "INTERNAL", "host h2 is down")
		case r.TailLines != nil && *r.TailLines == 0:
			text = ""
		}
		if strings.HasPrefix(text, "2026-") {
			return timedLog(r, text), nil
		}
		return &pb.StreamInstanceLogsResponse{Text: text}, nil
	}
	return f
}

// timedLog returns what a node sends of a log whose lines begin with their times.
func timedLog(r *pb.StreamInstanceLogsRequest, log string) *pb.StreamInstanceLogsResponse {
	response := &pb.StreamInstanceLogsResponse{Timestamps: r.Timestamps}
	for line := range strings.Lines(log) {
		stamp, text, _ := strings.Cut(line, " ")
		written, _ := time.Parse(time.RFC3339Nano, stamp)
		switch {
		case written.Before(r.SinceTime.AsTime()):
		case r.Timestamps:
			response.Text += line
		default:
			response.Text += text
		}
	}
	return response
}

// startLogs runs `instance logs` until ctx ends.
func startLogs(ctx context.Context, t *testing.T, f *fake, args ...string) (out, err *lockedBuffer, code chan int) {
	return startCommand(ctx, t, f, append([]string{"instance", "logs"}, args...))
}

func startCommand(ctx context.Context, t *testing.T, f *fake, args []string) (out, err *lockedBuffer, code chan int) {
	listener := bufconn.Listen(1 << 20)
	f.serve(t, listener)
	out, err, code = &lockedBuffer{}, &lockedBuffer{}, make(chan int, 1)
	a := &app.App{
		In: strings.NewReader(""), Out: out, Err: err, Env: func(string) string { return "" },
		Width: func() int { return 80 }, Now: func() time.Time { return now },
		Dial: func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) },
	}
	go func() { code <- command.Run(ctx, a, args) }()
	return out, err, code
}

func TestLogsOfAGroupShowEachLineWithItsInstance(t *testing.T) {
	instances := []proto.Message{
		loggingInstance("new", pb.Instance_IN_SERVICE, 2), loggingInstance("old", pb.Instance_IN_SERVICE, 1),
		loggingInstance("unborn", pb.Instance_PENDING, 3),
	}
	logs := map[string]string{"old": "one\n\ntwo\n", "new": "no newline"}
	ended := ""
	for n := range 6 {
		id := fmt.Sprint("ended-", n)
		instances, logs[id] = append(instances, loggingInstance(id, pb.Instance_TERMINATED, 100-n)), "no database\n"
		ended = id + "  no database\n" + ended
	}
	const live = "old  one\nold  \nold  two\nnew  no newline\n"
	_, lastFive, _ := strings.Cut(ended, "\n")
	for _, test := range []struct {
		args          string
		logs          map[string]string
		code          int
		out, err, has string
	}{
		{"web --tail 7", logs, 0, lastFive + live, "", `"tailLines":7`},
		{webGroup, logs, 0, lastFive + live, "", `update_time >= \"2026-01-31T17:05:20Z\"`},
		{"web --since 5m", logs, 0, ended + live, "", `"sinceTime":"2026-01-31T18:00:20Z"`},
		{"web/old --since 2026-01-31T19:00:00+01:00", logs, 0, "one\n\ntwo\n", "", `"sinceTime":"2026-01-31T18:00:00Z"`},
		{"web", map[string]string{"old": "down", "new": "up\n"}, 1, "new  up\n", "web/old: host h2 is down", ""},
		{"web", nil, 3, "", "no output of", ""},
		{"empty", nil, 0, "", "group empty has no instances", ""},
		{"web --since yesterday", nil, 2, "", `--since: "yesterday" is neither`, ""},
		{"web --since=-5m", nil, 2, "", `--since: "-5m" is neither`, ""},
		{"i-0123456789abcdef0", nil, 2, "", "expected GROUP/INSTANCE", ""},
	} {
		f := withLogs(newFake(instances...), test.logs)
		out, err, exit := startLogs(t.Context(), t, f, strings.Fields(test.args)...)
		code, sent := <-exit, strings.Join(f.recorded(), "\n")
		if code != test.code || out.String() != test.out || !strings.Contains(err.String(), test.err) || !strings.Contains(sent, test.has) {
			t.Errorf("%s: exit code %d\n%s\n%s\nsent %s", test.args, code, out, err, sent)
		}
	}
}

func TestFollowingAGroupPicksUpNewInstances(t *testing.T) {
	logs := map[string]string{"first": "ready\n"}
	f := withLogs(newFake(loggingInstance("first", pb.Instance_IN_SERVICE, 0), loggingInstance("slow", pb.Instance_PENDING, 1)), logs)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out, errors, code := startLogs(ctx, t, f, "web", "-f", "--tail", "3")
	out.eventually(t, "first  ready\n")
	f.mu.Lock()
	f.resources = append(f.resources, loggingInstance("crashed", pb.Instance_TERMINATED, 2))
	logs["crashed"] = "no database\n"
	f.mu.Unlock()
	out.eventually(t, "crashed  no database\n")
	f.mu.Lock()
	logs["slow"] = "at last\n"
	f.mu.Unlock()
	out.eventually(t, "slow  at last\n")
	cancel()
	if <-code; strings.Count(out.String(), "\n") != 3 || errors.String() != "" {
		t.Errorf("printed:\n%s%s", out, errors)
	}
	for _, sent := range f.recorded() {
		if strings.Contains(sent, "crashed") && strings.Contains(sent, "tailLines") {
			t.Errorf("a new instance is not printed from its start: %s", sent)
		}
	}
}

func TestLogsAreMergedAndCutByTime(t *testing.T) {
	instances := []proto.Message{loggingInstance("a", pb.Instance_IN_SERVICE, 1), loggingInstance("b", pb.Instance_IN_SERVICE, 2)}
	timed := map[string]string{
		"a": "2026-01-31T18:00:01Z one\n2026-01-31T18:00:04Z four\n",
		"b": "2026-01-31T18:00:02Z two\n2026-01-31T18:00:03.25Z three\n2026-01-31T18:00:05Z five",
	}
	untimed := map[string]string{"a": "one\n", "b": "two\n"}
	for _, test := range []struct {
		args     string
		logs     map[string]string
		code     int
		out, err string
	}{
		{"web", timed, 0, "a  one\nb  two\nb  three\na  four\nb  five\n", ""},
		{"web --until 2026-01-31T18:00:02Z --timestamps", timed, 0, "a  2026-01-31T18:00:01.000Z one\nb  2026-01-31T18:00:02.000Z two\n", ""},
		{"web --until 2026-01-31T18:00:03.5Z --tail 1", timed, 0, "a  one\nb  three\n", ""},
		{"web/b --since 2026-01-31T18:00:03Z --until 2026-01-31T18:00:04Z --timestamps", timed, 0, "2026-01-31T18:00:03.250Z three\n", ""},
		{"web/a", timed, 0, "one\nfour\n", ""},
		{"web --timestamps", untimed, 0, "a  one\nb  two\n", "only containers have a time"},
		{"web/a --until 1h", untimed, 0, "one\n", "only containers have a time"},
		{"web --until 1h -f", nil, 2, "", "exclude each other"},
		{"web --since 1h --until 2h", nil, 2, "", "--until is before --since"},
		{"web --until soon", nil, 2, "", `--until: "soon" is neither`},
	} {
		out, err, exit := startLogs(t.Context(), t, withLogs(newFake(instances...), test.logs), strings.Fields(test.args)...)
		code := <-exit
		saysWhy := strings.Contains(err.String(), test.err) && (test.err == "") == (err.String() == "")
		if code != test.code || out.String() != test.out || !saysWhy {
			t.Errorf("%s: exit code %d\n%s\n%s", test.args, code, out, err)
		}
	}
}

func TestAFollowedLogWithTimesContinuesWhereItEnded(t *testing.T) {
	logs := map[string]string{"a": "2026-01-31T18:00:01Z one\n2026-01-31T18:00:03Z three\n", "b": "2026-01-31T18:00:02Z two\n"}
	f := withLogs(newFake(loggingInstance("a", pb.Instance_IN_SERVICE, 1), loggingInstance("b", pb.Instance_IN_SERVICE, 2)), logs)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out, _, code := startLogs(ctx, t, f, "web", "-f")
	out.eventually(t, "a  three\n")
	f.mu.Lock()
	logs["b"] += "2026-01-31T18:00:04Z four\n"
	f.mu.Unlock()
	out.eventually(t, "b  four\n")
	cancel()
	if <-code; out.String() != "a  one\nb  two\na  three\nb  four\n" {
		t.Errorf("printed:\n%s", out)
	}
}
