package server

import (
	"errors"
	"testing"

	"github.com/asctl/as/internal/sys/bubble"
)

func TestFilesThatAreBeingReplacedAreNoError(t *testing.T) {
	mismatch := errors.New("private key does not match public key")
	for _, completed := range []bool{true, false} {
		bubble.Test(t, func(t *testing.T) {
			calls := 0
			changed, err := reloadSettled(t.Context(), func() (bool, error) {
				if calls++; calls == 1 {
					return true, mismatch
				}
				return completed, nil
			})
			if !changed || errors.Is(err, mismatch) == completed {
				t.Errorf("second file replaced: %t; got %t, %v", completed, changed, err)
			}
		})
	}
}
