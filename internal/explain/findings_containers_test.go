package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func TestRemarksAboutContainersBecomeFindings(t *testing.T) {
	below := Remark{Unnamed: []UnnamedVolume{{Name: "kept-1", Path: "/data/pg", Below: "pg"}}}
	apart := Remark{Unnamed: []UnnamedVolume{{Name: "kept-1", Path: "/cache"}}}
	named := Remark{Unnamed: []UnnamedVolume{{Name: "kept-2", Path: "/data/log", Below: "pg"}}}
	for name, test := range map[string]struct {
		exclusive bool
		remark    Remark
		want      string // "": no finding
	}{
		"exclusive, below a volume": {true, below, `add "kept-1:/data/pg" to volumes`},
		"exclusive, below none":     {true, apart, `add "kept-1:/cache" to volumes`},
		"the advice was followed":   {true, named, ""},
		"ordinary, below a volume":  {false, below, "writes /data/pg to an unnamed volume on host h1, not to volume pg"},
		"ordinary, below none":      {false, apart, ""},
		"a check that never runs":   {false, Remark{CheckNeverRuns: true}, "h1 has never run the HEALTHCHECK"},
	} {
		g, i := webGroup(), anInstance(autoscaling.InService, autoscaling.StepNone)
		g.Exclusive = test.exclusive
		st := withOutdatedInstance(t, webGroup())
		st.do(t, func(tx *fsm.Tx) {
			tx.PutGroup(g)
			v := *assess.ConfigurationOf(tx.Reader, g)
			v.Template.ProviderConfig = []byte(`{"volumes": ["pg:/data", "kept-2:/data/log"]}`)
			tx.PutConfigurationVersion(&v)
			i.Host, i.Configuration, i.Version = "h1", v.Configuration, v.Version
			tx.PutInstance(i)
		})
		remarks := map[autoscaling.InstanceID]Remark{i.ID: test.remark, "i-gone": below}
		found := ContainerFindings(st.reader(), st.reader().Groups(""), remarks)
		if test.want == "" {
			if len(found) > 0 {
				t.Errorf("%s: %+v", name, found)
			}
			continue
		}
		severity := Warning
		if test.exclusive { // its volume has a record
			severity = Notice
		}
		if len(found) != 1 || found[0].Severity != severity || !strings.Contains(found[0].Problem+found[0].Cause, test.want) {
			t.Errorf("%s: %+v, want severity %v with %q", name, found, severity, test.want)
		}
	}
}
