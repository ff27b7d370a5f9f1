package explain_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/explain"
)

func TestWhatIsWrongWithNodesIsFound(t *testing.T) {
	of := func(kind, message string) autoscaling.Condition {
		return autoscaling.Condition{Type: autoscaling.ConditionType(kind), Message: note.Text(message), Time: 7}
	}
	found := explain.ClusterFindings([]explain.NodeCondition{
		{Node: "n2", Condition: of("DISK_LOW", "the disk has 3 MiB free of 40 MiB")},
		{Node: "n3", Condition: of("DISK_UNWRITABLE", "node n3 takes no part in the cluster: no space left on device")},
		{Node: "n1", Condition: of("NODE_LAGGING", "node n1 does not keep up")},
		{Condition: of("NO_LEADER", "node n1 knows no leader")},
		{Node: "n1", Condition: of("POOL_NOT_SERVED", "pool edge/web is not served: address already in use")},
		{Condition: of("PROVIDERS_DIFFER", "the providers of the nodes n1 and n3 are configured differently")},
		{Condition: of("CLOCKS_DIFFER", "the clocks of the nodes differ")},
		{Node: "n2", Condition: of("CERTIFICATE_EXPIRING", "its certificate expires at noon")},
		{Node: "n1", Condition: of("SOMETHING_NEW", "it glows")},
		{Node: "n3", Condition: of("BACKUP_FAILED", "no backup can be written to /b: no such file")},
	})
	var got []string
	for _, f := range found {
		got = append(got, f.Kind+" "+f.Resource+" "+f.Problem)
		if f.Since != 7 || f.Command != "asctl cluster status" || f.Severity == 0 {
			t.Errorf("%+v", f)
		}
	}
	want := `NO_LEADER cluster Node n1 knows no leader.
POOL_NOT_SERVED nodes/n1 Node n1: pool edge/web is not served: address already in use.
DISK_UNWRITABLE nodes/n3 Node n3 takes no part in the cluster: no space left on device.
CLOCKS_DIFFER cluster The clocks of the nodes differ.
PROVIDERS_DIFFER cluster The providers of the nodes n1 and n3 are configured differently.
NODE_LAGGING nodes/n1 Node n1 does not keep up.
SOMETHING_NEW nodes/n1 Node n1: it glows.
CERTIFICATE_EXPIRING nodes/n2 Node n2: its certificate expires at noon.
DISK_LOW nodes/n2 Node n2: the disk has 3 MiB free of 40 MiB.
BACKUP_FAILED nodes/n3 Node n3: no backup can be written to /b: no such file.`
	if s := strings.Join(got, "\n"); s != want {
		t.Errorf("found\n%s\nwant\n%s", s, want)
	}
}

func TestARejectedCertificateIsNotCalledExpiring(t *testing.T) {
	c := autoscaling.Condition{Type: "CERTIFICATE_EXPIRING", Reason: "REJECTED"}
	if f := explain.ClusterFindings([]explain.NodeCondition{{Condition: c}})[0]; f.Kind != "CERTIFICATE_REJECTED" || f.Next == "" {
		t.Errorf("%+v", f)
	}
}
