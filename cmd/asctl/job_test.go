package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestJobCommandsPrintAndExit(t *testing.T) {
	const name = webGroup + "/jobs/j-1"
	exited := &pb.Job{Name: name, State: pb.Job_FAILED, ExitCode: new(int32(3)), EndTime: at(0), Command: []string{"x"}}
	lost := &pb.Job{Name: name, State: pb.Job_UNKNOWN, Reason: "host h1 is lost", EndTime: at(0)}
	running := &pb.Job{Name: name, State: pb.Job_RUNNING}
	for _, tt := range []struct {
		line     string
		job      *pb.Job
		code     int
		out, err string
	}{
		{"job run web -- x", exited, 3, "hello\n", ""},
		{"job run web -- x", lost, 125, "hello\n", "is UNKNOWN: host h1 is lost"},
		{"job run web --detach -- x", running, 0, "job/web/j-1 created\n", ""},
		{"job run web --timeout 3s -- x", running, 124, "hello\n", "asctl job cancel web/j-1"},
		{"job run web", running, 125, "", "COMMAND"},
		{"job logs web/j-1 -f --tail 3", running, 0, "hello\n", ""},
		{"job cancel web/j-1", running, 0, "job/web/j-1 cancelled\n", ""},
		{"job list web --no-headers", exited, 0, "web/j-1  FAILED  3  -  x  -\n", ""},
		{"group release-volume web", running, 2, "", "data stay behind"},
	} {
		t.Run(tt.line, func(t *testing.T) {
			t.Parallel()
			f := newFake(tt.job).answer("RunJob", running, nil).answer("CancelJob", running, nil).
				answer("StreamJobLogs", &pb.StreamInstanceLogsResponse{Text: "hello\n"}, nil)
			r := run(t, f, "", strings.Fields(tt.line)...)
			if r.code != tt.code || r.out.String() != tt.out || !strings.Contains(r.err.String(), tt.err) {
				t.Errorf("exit code %d, output %q, errors %q", r.code, &r.out, &r.err)
			}
		})
	}
}

func TestJobRunSendsItsCommandAsTyped(t *testing.T) {
	command := []string{"sh", "-c", "a, b", "", "-1", "@x", "--wait"}
	f := newFake().answer("RunJob", &pb.Job{Name: webGroup + "/jobs/j-1"}, nil)
	r := run(t, f, "", append([]string{"job", "run", "web", "-d", "--request-id", "r", "--"}, command...)...)
	if r.code != 0 || !proto.Equal(f.seen[1], &pb.RunJobRequest{Parent: webGroup, RequestId: "r", Command: command}) {
		t.Errorf("sent %v: %s", f.recorded(), &r.err)
	}
}

func TestJobRunWarnsOfOutputThatIsNoCopyOfTheData(t *testing.T) {
	done := &pb.Job{Name: webGroup + "/jobs/j-1", State: pb.Job_SUCCEEDED, ExitCode: new(int32(0)), EndTime: at(0)}
	for output, want := range map[string]string{
		"migrated\n":                    "",
		"PGDMP\uFFFD":                   "has replaced binary data",
		"[AS: only the last 64 KiB]\n1": "only a part of the output",
		strings.Repeat("1\n", 100_000):  "may lose or repeat lines",
	} {
		f := newFake(done).answer("RunJob", done, nil).answer("StreamJobLogs", &pb.StreamInstanceLogsResponse{Text: output}, nil)
		r := run(t, f, "", "job", "run", "web", "--", "x")
		isQuietAsWanted := (r.err.Len() == 0) == (want == "")
		if r.code != 0 || r.out.String() != output || !strings.Contains(r.err.String(), want) || !isQuietAsWanted {
			t.Errorf("%.30q: exit code %d, errors %q", output, r.code, &r.err)
		}
	}
}
