package control_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestAttachAndDetachInAHostGroupAreRefusedWithWhatToDo(t *testing.T) {
	for _, c := range []struct {
		verb, words string
	}{
		{"attach", "host group web refuses attach: it rents and deletes its machines itself; `asctl host add`"},
		{"detach", "host group web refuses detach: it rents and deletes its machines itself; `asctl instance protect`"},
	} {
		w, ids := membersOf(controltest.New(), nil)
		w.Ops.Ownership.Clouds = map[string][]string{"sim": nil}
		err := w.Do(func(tx *fsm.Tx) error {
			tx.ChangeGroup(w.Group("web").UID, func(g *autoscaling.Group) bool {
				g.HostGroup = &autoscaling.HostGroup{Provider: "containers"}
				return true
			})
			_, err := moves(w, web, ids, []string{"m-1"})[c.verb](tx)
			return err
		})
		if !strings.Contains(fmt.Sprint(err), c.words) {
			t.Errorf("got %v, want %s", err, c.words)
		}
	}
}
