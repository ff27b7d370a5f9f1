package docker

import (
	"maps"
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestAttemptsAreThoseOfEnabledServers(t *testing.T) {
	const stats = `# pxname,svname,econ,wretr,wredis,status,addr,connect,
port5432,FRONTEND,,,,OPEN,,,
port5432,s1,1,3,2,no check,10.0.0.12:32768,9,
port5432,s2,0,0,0,MAINT,10.0.0.12:32768,70,
port5432,BACKEND,1,3,2,UP,,79,

`
	got, err := parseAttempts(stats)
	want := map[string]providers.NameAttempts{"10.0.0.12:32768": {Begun: 9, Failed: 6}}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, bad := range []string{"", "Unknown command\n", stats + "port5432,s3"} {
		if got, err := parseAttempts(bad); err == nil {
			t.Errorf("%q gives %v", bad, got)
		}
	}
}
