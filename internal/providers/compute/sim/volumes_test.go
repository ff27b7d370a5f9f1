package sim

import (
	"testing"

	"github.com/asctl/as/internal/providers"
)

func TestAVolumeOutlastsItsMachineAndTheNode(t *testing.T) {
	settings := Settings{Directory: t.TempDir(), Hosts: map[string]HostSettings{"h1": {Zone: "a"}, "h2": {Zone: "a"}}}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listAnew := func(host string) []providers.Volume {
		t.Helper()
		other, err := NewCloud(settings)
		must(err)
		volumes, err := other.ListVolumes(t.Context(), host, providers.VolumeQuery{Names: []string{"data"}})
		must(err)
		must(other.Close())
		return volumes
	}
	c, err := NewCloud(settings)
	must(err)
	fence := providers.Fence{Cluster: "c", Incarnation: "one", Epoch: 1}
	spec := providers.MachineSpec{Instance: "i-1", Group: "g", Zone: "a", Host: "h1", Config: []byte(`{"volumes":["data"]}`)}
	if providers.ClassOf(c.ValidateSpec(spec)) != providers.InvalidConfiguration {
		t.Error("a volume without a path is accepted")
	}
	spec.Config = []byte(`{"volumes":["data:/data","other:/other:ro"]}`)
	_, err = c.Ensure(t.Context(), fence, spec)
	must(err)
	_, err = c.Start(t.Context(), fence, "h1", "i-1")
	must(err)
	writer := providers.VolumeUser{
		MachineID: "sim-i-1", Name: "sim-i-1", Cluster: "c", Incarnation: "one", Group: "g", Instance: "i-1",
		Writable: true, Running: true,
	}
	if got := listAnew("h1"); len(got) != 1 || len(got[0].Users) != 1 || got[0].Users[0] != writer {
		t.Errorf("while it runs: %+v", got)
	}
	must(c.Remove(t.Context(), fence, "h1", "i-1"))
	must(c.do(t.Context(), func(t *table, _ int64) error { c.journal.compact(t); return nil }))
	must(c.Close())
	if got := listAnew("h1"); len(got) != 1 || len(got[0].Users) != 0 || len(listAnew("h2")) != 0 {
		t.Errorf("after its removal: %+v", got)
	}
}
