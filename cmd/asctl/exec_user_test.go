package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestExecSendsNoUserToANodeThatMightIgnoreIt(t *testing.T) {
	for _, test := range []struct {
		level     int32
		flags     string
		code      int
		last, err string
	}{
		{5, "-u app:staff", 0, `"user":"app:staff"`, ""},
		{4, "--user app", 125, "GetClusterStatus", "finalize-upgrade"},
		{4, "", 0, "ExecInstance", ""},
	} {
		f := newFake().answer("GetClusterStatus", &pb.ClusterStatus{StateLevel: test.level}, nil)
		f.answer("ExecInstance", &pb.ExecInstanceResponse{ExitCode: new(int32(0))}, nil)
		_, err, exit := startCommand(t.Context(), t, f, strings.Fields("instance exec web "+test.flags+" -- id"))
		code := <-exit
		sent := f.recorded()
		if code != test.code || !strings.Contains(sent[len(sent)-1], test.last) || !strings.Contains(err.String(), test.err) {
			t.Errorf("%q at level %d: exit code %d, %s, sent %s", test.flags, test.level, code, err, sent)
		}
	}
}
