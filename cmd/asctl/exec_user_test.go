package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestExecSendsTheUser(t *testing.T) {
	f := newFake().answer("ExecInstance", &pb.ExecInstanceResponse{ExitCode: new(int32(0))}, nil)
	_, err, exit := startCommand(t.Context(), t, f, strings.Fields("instance exec web -u app:staff -- id"))
	code := <-exit
	if sent := f.recorded(); code != 0 || !strings.Contains(sent[len(sent)-1], `"user":"app:staff"`) {
		t.Errorf("exit code %d, %s, sent %s", code, err, sent)
	}
}
