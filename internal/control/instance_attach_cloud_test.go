package control_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestAttachAndDetachOnACloudAreRefusedWithWhatToDo(t *testing.T) {
	for _, c := range []struct {
		level       int32
		isHostGroup bool
		verb, words string
	}{
		{6, false, "attach", "attach on provider sim needs state level 7: run `asctl cluster finalize-upgrade`"},
		{6, false, "detach", "detach on provider sim needs state level 7: run `asctl cluster finalize-upgrade`"},
		{7, true, "attach", "host group web refuses attach: it rents and deletes its machines itself; `asctl host add`"},
		{7, true, "detach", "host group web refuses detach: it rents and deletes its machines itself; `asctl instance protect`"},
	} {
		w, ids := membersOf(controltest.NewAtLevel(c.level), nil)
		w.Ops.Ownership.Clouds = map[string][]string{"sim": nil}
		err := w.Do(func(tx *fsm.Tx) error {
			if c.isHostGroup {
				tx.ChangeGroup(w.Group("web").UID, func(g *autoscaling.Group) bool {
					g.HostGroup = &autoscaling.HostGroup{Provider: "containers"}
					return true
				})
			}
			_, err := moves(w, web, ids, []string{"m-1"})[c.verb](tx)
			return err
		})
		if !strings.Contains(fmt.Sprint(err), c.words) {
			t.Errorf("got %v, want %s", err, c.words)
		}
	}
}
