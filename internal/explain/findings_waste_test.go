package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestAHostGroupThatRentsForMoreNamespacesThanItsCloudServesIsFound(t *testing.T) {
	w := newHostWorld(0, 500, 512)
	want := func(clouds map[string][]string, command string) {
		t.Helper()
		var got []string
		for _, f := range RentalFindings(w.View().Reader, w.View().Groups(""), clouds) {
			got = append(got, f.Command)
		}
		if strings.Join(got, "; ") != command {
			t.Errorf("with %v: got %q, want %q", clouds, got, command)
		}
	}
	onlyAdmins := map[string][]string{"cloud": nil}
	want(onlyAdmins, "") // there is no other namespace

	w.Write(func(tx *fsm.Tx) {
		tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{UID: "n", ID: "other"}})
	})
	want(onlyAdmins, "asctl group update hosts --host-namespace default")
	want(map[string][]string{"cloud": {"shop", "default"}}, "asctl group update hosts --host-namespace default,shop")
	want(map[string][]string{"cloud": {"other"}}, "")
	want(nil, "")

	w.Write(func(tx *fsm.Tx) {
		g := *w.Group("hosts")
		g.HostGroup = &autoscaling.HostGroup{Provider: "sim", Namespaces: []string{"default"}}
		tx.PutGroup(&g)
	})
	want(onlyAdmins, "")
}
