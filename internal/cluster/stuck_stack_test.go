package cluster

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestTheOutermostOperationNamesAStack(t *testing.T) {
	tier.Long(t)
	const stack = `goroutine 7 [runnable]:
github.com/asctl/as/internal/core/lifecycle.(*launcher).launch(0x1)
	as/internal/core/lifecycle/launcher.go:1 +0x1
github.com/asctl/as/internal/core/control.Operations.CreateGroup({0x1, 0x2}, ...)
	as/internal/core/control/group_create.go:1 +0x1
github.com/asctl/as/internal/rpc.(*mutation[...]).run(0x1)
	as/internal/rpc/mutate.go:1 +0x1`
	if got := operationIn(stack); got != "control.Operations.CreateGroup" {
		t.Errorf("the operation is %q", got)
	}
}
