package explain

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestConfigurationAddressesANameOnlyAsAHost(t *testing.T) {
	pattern := hostPattern(&autoscaling.Group{GroupSpec: autoscaling.GroupSpec{ServiceNames: []string{"worker", "d.b"}}})
	for value, want := range map[string]bool{
		"worker": true, "postgres://u:p@worker/x": true, "http://Worker": true, "a:1,worker:2": true, "d.b:5432": true,
		"celery worker": false, "http://worker.example.com": false, "my-worker:80": false, "dxb": false,
	} {
		v := &autoscaling.ConfigurationVersion{Template: autoscaling.Template{Env: map[string]string{"DB_HOST": value}}}
		if got := addresses(v, pattern); got != want {
			t.Errorf("%s: %t", value, got)
		}
	}
	if v := (&autoscaling.ConfigurationVersion{Template: autoscaling.Template{Args: []string{"celery", "worker"}}}); addresses(v, pattern) {
		t.Error("an argument counts as a host")
	}
}
