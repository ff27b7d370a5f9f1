package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func TestAGroupWithVolumesOnTwoHostsIsAdvisedToMoveOne(t *testing.T) {
	g := webGroup()
	g.Exclusive = true
	st := withOutdatedInstance(t, webGroup())
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(g)
		v := *assess.ConfigurationOf(tx.Reader, g)
		v.Template.Provider = "sim"
		v.Template.ProviderConfig = []byte(`{"volumes": ["db:/db"]}`)
		tx.PutConfigurationVersion(&v)
		for volume, host := range map[string]string{"db": "h1", "kept": "h2"} {
			mount := autoscaling.VolumeMount{Namespace: g.Namespace, Group: g.ID, Path: "/" + volume}
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: host})
			tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: volume, Host: host, Mount: mount})
		}
	})
	var found Finding
	f := finder{Reader: st.reader()}
	f.adviseOnObstacle(&found, g, note.VolumeStays("db", "h1", note.VolumeHostExcluded()))
	if found.Command != "asctl volume move db --host h2" || !strings.Contains(found.Advice, "volume kept on host h2") {
		t.Errorf("advice %q, command %q", found.Advice, found.Command)
	}
}

func TestAdviceForTheFullHostOfAVolumeKeepsTheData(t *testing.T) {
	s := newStory(t)
	s.Write(func(tx *fsm.Tx) { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Zone: "a"}) })
	var found Finding
	f := finder{Reader: s.View().Reader}
	f.adviseOnObstacle(&found, s.Group("web"), note.VolumeStays("db", "h1", note.HostMemoryFree("h1", 100)))
	if !strings.Contains(found.Advice, "mem_limit") {
		t.Errorf("the advice is %q", found.Advice)
	}
}
