package autoscaling

import (
	"strings"
	"testing"
)

func TestAnAlertReadsLikeDoctorAndNamesTheCluster(t *testing.T) {
	const since = Time(1_800_000_000_000_000)
	a := &Alert{Cluster: "main", Omitted: 1, Began: []AlertFinding{
		{Severity: AlertWarning, Kind: "A", Resource: "hosts/containers/h3", Problem: "Host containers/h3 is lost.", Since: since},
		{
			Severity: AlertError, Kind: "B", Resource: "namespaces/team/groups/web/instances/i-1", Others: 2,
			Problem: "P.", Cause: "C.", Next: "N.", Advice: "F.", Command: "asctl x",
		},
	}, Ended: []AlertFinding{{Kind: "C", Resource: "namespaces/default/groups/web/alarmTasks/cpu", Problem: "Q."}}}
	want := `[main] ERROR: Host containers/h3 is lost (and 3 more)
WARNING  host/containers/h3  A  since 2027-01-15 08:00 UTC
  what: Host containers/h3 is lost.

ERROR  instance/web/i-1  B  in namespace team
  what: P. (and 2 more of this kind)
  why:  C.
  next: N.
  fix:  F.
  do:   asctl x

RESOLVED  alarm-task/web/cpu  C
  was:  Q.

Not listed here: 1 finding. Run: asctl doctor -A
`
	if got := a.Subject() + "\n" + a.Text(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTheSubjectOfAnAlertIsOneShortLineThatNamesTheResource(t *testing.T) {
	f := AlertFinding{Resource: "namespaces/default/groups/web", Problem: "No\r\nBcc: x" + strings.Repeat("é", 500)}
	got := (&Alert{Cluster: "main", Ended: []AlertFinding{f}}).Subject()
	if !strings.HasPrefix(got, "[main] RESOLVED: group/web: No") || len(got) > 200 || strings.ContainsAny(got, "\r\n") {
		t.Errorf("the subject is %q", got)
	}
}
