package proxmox

import (
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestATaskThatHasNotBegunIsRepeated(t *testing.T) {
	if err := failure("got no worker upid - start worker failed"); !hasClass(err, providers.Throttled) {
		t.Errorf("the class of %q is %v", err, providers.ClassOf(err))
	}
}
