package app

import (
	"errors"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestTheRefusingHookComesFromMetadataOrFromAnOlderSentence(t *testing.T) {
	reworded, err := status.New(codes.FailedPrecondition, "no").WithDetails(&errdetails.ErrorInfo{Metadata: map[string]string{"hook": "new"}})
	if err != nil {
		t.Fatal(err)
	}
	for err, want := range map[error]string{
		reworded.Err(): "new",
		errors.New("hooks[0]: the job of hook warm cannot run: group web is a host group"):            "warm",
		errors.New("hook web/save runs its jobs in group tools: delete that hook or its group first"): "save",
		errors.New("instance web/i-1 still waits for the job of hook save, which runs in group t"):    "",
		nil: "",
	} {
		if got := RefusingHook(err); got != want {
			t.Errorf("%v: got %q, want %q", err, got, want)
		}
	}
}
