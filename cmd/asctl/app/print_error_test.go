package app

import (
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestAMethodThatTheServerLacksAsksForAnUpgrade(t *testing.T) {
	var printed strings.Builder
	a := &App{Err: &printed}
	a.PrintError("asctl volume move", status.Error(codes.Unimplemented, "method MoveVolume does not exist"))
	if !strings.Contains(printed.String(), "upgrade all nodes") {
		t.Errorf("printed %q", printed.String())
	}
}
