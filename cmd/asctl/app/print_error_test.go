package app

import (
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestAMethodThatTheServerLacksAsksForAnUpgrade(t *testing.T) {
	asksForUpgrade := func(s *status.Status) bool {
		var printed strings.Builder
		a := &App{Err: &printed}
		a.PrintError("asctl volume move", s.Err())
		return strings.Contains(printed.String(), "upgrade all nodes")
	}
	ofNode, err := status.New(codes.Unimplemented, "method MoveVolume does not exist").
		WithDetails(&errdetails.ErrorInfo{Reason: "INVALID_ARGUMENT"})
	if err != nil {
		t.Fatal(err)
	}
	if !asksForUpgrade(ofNode) {
		t.Error("an older node gets no advice")
	}
	if asksForUpgrade(status.New(codes.Unimplemented, "unexpected HTTP status code received from server: 404")) {
		t.Error("another web server is taken for an older node")
	}
}
