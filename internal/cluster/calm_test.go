package cluster

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/test/tier"
)

type opaque struct{ state string }

func (o opaque) String() string { return "Node [" + o.state + "]" }

func TestValuesOfRaftAreReadableInJSON(t *testing.T) {
	tier.Long(t)
	var out bytes.Buffer
	log := calm{hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, JSONFormat: true, Output: &out})}
	log.Info("entering follower state", "follower", opaque{"Follower"})
	if got := out.String(); !strings.Contains(got, `"follower":"Node [Follower]"`) || !strings.Contains(got, `"@level":"debug"`) {
		t.Error(got)
	}
}
